/**
 * Matches the ends of all connections. Idle processes prove nothing while bytes are on their way: with Nagle's algorithm, the kernel
 * holds a small write back for tens of milliseconds. An end that has no counterpart leads out of the tree, to a peer in real time.
 */
import type { OutsidePeers } from '../../api/types/time.js';
import { type Answer, machineMs, type SocketEnd } from '../member/protocol.js';
import { SocketEnds } from '../../kit/waiting/socket-ends.js';
import type { Hold } from './hold.js';
import type { Member, MemberListener } from './members.js';

/** A service outside may go on working after its reply, as a mail catcher or a search index does. It gets this much real time. */
const AFTER_CONTACT_MS = 5000;
const MAX_BEGUN = 100_000;

interface Known {
  end: SocketEnd;
  /** The key of the other end. */
  readonly otherKey: string;
  /** Null for the launcher. */
  readonly member: Member | null;
  isPaired: boolean;
  /** The real time at which it was opened or last carried bytes; null once that has been taken into account. */
  contactMs: number | null;
}

export class Connections implements MemberListener {
  readonly #rule: OutsidePeers;
  readonly #own = new SocketEnds('launcher', null);
  readonly #ends = new Map<string, Known>();
  /** The keys of the ends that members have begun to connect since all were last idle. */
  readonly #begun = new Set<string>();
  #lastContact: { readonly untilMs: number; readonly hold: Hold } | null = null;

  constructor(rule: OutsidePeers) {
    this.#rule = rule;
  }

  close(): void {
    this.#own.close();
  }

  onAnswer(member: Member, { sockets }: Answer): void {
    for (const end of sockets) this.#update(member, end);
  }

  onConnecting(key: string): void {
    if (this.#begun.size >= MAX_BEGUN) this.#begun.clear();
    this.#begun.add(key);
  }

  onLeave(member: Member): void {
    const closed = {
      isClosed: true,
      hasEnded: true,
      isReading: false,
      awaitsEnd: false,
      hasRef: false,
      isOwed: false,
    };
    for (const known of this.#ends.values())
      if (known.member === member) known.end = { ...known.end, ...closed };
  }

  /** Call it only when all members are idle, so that each has reported its ends. */
  hold(): Hold | null {
    for (const end of this.#own.changes()) this.#update(null, end);
    let hold: Hold | null = null;
    for (const known of this.#ends.values()) {
      const found = this.#holdOf(known);
      hold ??= found;
    }
    this.#begun.clear();
    for (const [key, { end, otherKey }] of this.#ends)
      if (end.isClosed && this.#ends.get(otherKey)?.end.awaitsEnd !== true) this.#ends.delete(key);
    return (
      hold ??
      (this.#lastContact !== null && machineMs() < this.#lastContact.untilMs ? this.#lastContact.hold : null)
    );
  }

  #update(member: Member | null, end: SocketEnd): void {
    const known = this.#ends.get(end.key);
    if (known === undefined || known.end.isClosed) {
      const [local, remote] = end.key.split('>');
      this.#ends.set(end.key, {
        end,
        otherKey: `${remote}>${local}`,
        member,
        isPaired: false,
        contactMs: machineMs(),
      });
      return;
    }
    if (end.read !== known.end.read || end.written !== known.end.written) known.contactMs = machineMs();
    known.end = end;
  }

  #holdOf(known: Known): Hold | null {
    const { end, otherKey, member } = known;
    const other = this.#ends.get(otherKey)?.end;
    const who = member?.name;
    // A client that has ended, or has given up while it connected, never reports its end.
    known.isPaired ||= other !== undefined || this.#begun.has(otherKey);
    if (known.isPaired || end.peer === 'inside') {
      const isUnread =
        other !== undefined &&
        ((end.isReading && end.read < other.written) || (other.hasEnded && end.awaitsEnd));
      const isUnaccepted = !known.isPaired && !end.isClosed;
      return isUnread || isUnaccepted ? { kind: 'computing', what: 'bytes on their way', who } : null;
    }
    // Its member follows the conversation.
    if (end.peer === 'database') return null;
    const isRedis = end.peer === 'redis';
    const hold: Hold = { kind: isRedis ? 'redis' : 'peer', what: end.name, who };
    if (this.#rule === 'replies-only' && !isRedis) return end.isOwed ? hold : null;
    // Only the command knows the launcher's ports. A client there that has gone was one of its programs, such as redis-cli.
    if (member === null)
      return !end.isClosed && (end.hasRef || machineMs() < (known.contactMs ?? 0) + AFTER_CONTACT_MS)
        ? hold
        : null;
    // The keys of another Redis expire in real time, whether a client is connected or not.
    const untilMs =
      known.contactMs === null
        ? 0
        : known.contactMs + (isRedis ? Number.POSITIVE_INFINITY : AFTER_CONTACT_MS);
    if (untilMs > (this.#lastContact?.untilMs ?? 0)) this.#lastContact = { untilMs, hold };
    known.contactMs = null;
    // An unref()ed socket is idle in a pool, as those of fetch() are.
    return end.isOwed || end.hasRef ? hold : null;
  }
}
