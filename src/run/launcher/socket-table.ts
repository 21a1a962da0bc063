/**
 * Matches the ends of all connections. Idle processes prove nothing while bytes are on their way: with Nagle's algorithm, the kernel
 * holds a small write back for tens of milliseconds. An end that has no counterpart leads out of the tree, to a peer in real time.
 */
import type { OutsidePeers } from '../../api/types/time.js';
import { UNIX } from '../../kit/routing/hosts.js';
import {
  type Contact,
  causeOutside,
  closedEnd,
  contactOf,
  hasUnread,
  IN_FLIGHT,
  type SocketEnd,
} from '../../kit/waiting/socket-end.js';
import { SocketEnds } from '../../kit/waiting/socket-ends.js';
import type { Journal } from '../member/journal.js';
import { type Answer, machineMs } from '../member/protocol.js';
import type { Hold } from './hold.js';
import type { Member, MemberListener } from './members.js';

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

export class SocketTable implements MemberListener {
  readonly #rule: OutsidePeers;
  /** The rule once advance() has waited long enough. */
  readonly #overdueRule: OutsidePeers;
  readonly #own = new SocketEnds('launcher', null);
  readonly #ends = new Map<string, Known>();
  /** The keys of the ends that members have begun to connect since all were last idle. */
  readonly #begun = new Set<string>();
  /** The Unix sockets at which members have listened. A client that polls can connect to one before it has heard of it. */
  readonly #ownPaths = new Set<string>();
  #lastContact: (Contact & Hold) | null = null;

  /** @param rule undefined unless the user has chosen one. */
  constructor(rule: OutsidePeers | undefined, journal: Journal) {
    this.#rule = rule ?? 'databases';
    this.#overdueRule = rule ?? 'replies-only';
    journal.onEntry((entry) => {
      if (entry.kind !== 'change' || entry.change.kind !== 'own') return;
      const { key, state } = entry.change;
      if (state === 'open' && key.startsWith(UNIX)) this.#ownPaths.add(key.slice(UNIX.length, -':0'.length));
    });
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
    for (const known of this.#ends.values()) if (known.member === member) known.end = closedEnd(known.end);
  }

  /** Whether a member has a connection with this local port. */
  isOfMember(port: number): boolean {
    return [...this.#ends].some(([key, { member }]) => member !== null && key.startsWith(`${port}>`));
  }

  /** Call it only when all members are idle, so that each has reported its ends. */
  hold(isAdvanceOverdue: boolean): Hold | null {
    const rule = isAdvanceOverdue ? this.#overdueRule : this.#rule;
    for (const end of this.#own.changes()) this.#update(null, end);
    let hold: Hold | null = null;
    for (const known of this.#ends.values()) {
      const found = this.#holdOf(known, rule);
      hold ??= found;
    }
    this.#begun.clear();
    for (const [key, { end, otherKey }] of this.#ends)
      if (end.isClosed && this.#ends.get(otherKey)?.end.awaitsEnd !== true) this.#ends.delete(key);
    return hold ?? whileInEffect(this.#lastContact, rule);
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

  #holdOf(known: Known, rule: OutsidePeers): Hold | null {
    const { end, otherKey, member } = known;
    const other = this.#ends.get(otherKey)?.end;
    const who = member?.name;
    // A client that has ended, or has given up while it connected, never reports its end.
    known.isPaired ||= other !== undefined || this.#begun.has(otherKey);
    if (known.isPaired || end.peer === 'inside') {
      const isUnread = other !== undefined && hasUnread(end, other);
      const isUnaccepted = !known.isPaired && !end.isClosed;
      return isUnread || isUnaccepted ? { ...IN_FLIGHT, who } : null;
    }
    // Its member follows the conversation.
    if (end.peer === 'database') return null;
    if (end.peer === 'unknown' && this.#ownPaths.has(end.name)) return null;
    const cause = causeOutside(end, rule);
    const contact = known.contactMs === null ? null : contactOf(end, this.#rule, known.contactMs);
    // Only the command knows the launcher's ports. A client there that has gone was one of its programs, such as redis-cli.
    if (member === null) return cause ?? (end.isClosed ? null : whileInEffect(contact, rule));
    if (contact !== null && contact.untilMs > (this.#lastContact?.untilMs ?? 0))
      this.#lastContact = { ...contact, who };
    known.contactMs = null;
    return cause && { ...cause, who };
  }
}

function whileInEffect(contact: Contact | null, rule: OutsidePeers): Hold | null {
  if (contact === null || (rule === 'replies-only' && contact.kind !== 'redis')) return null;
  return machineMs() < contact.untilMs ? contact : null;
}
