/**
 * Pairs the two ends of each connection, to find data in flight between idle processes: with Nagle's
 * algorithm, the kernel holds a small write back for tens of milliseconds. An end without a counterpart leads
 * to an external peer, which runs in real time.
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
  /** The `local>remote` key of the other end of the connection. */
  readonly otherKey: string;
  /** The process or thread that owns the socket, or null for the launcher. */
  readonly member: Member | null;
  isPaired: boolean;
  /**
   * The real time at which the socket was opened or last carried data. It is null once that has been
   * recorded.
   */
  contactMs: number | null;
}

export class SocketTable implements MemberListener {
  readonly #rule: OutsidePeers;
  /** The `outsidePeers` policy that applies once advance() has waited for `maxHold`. */
  readonly #overdueRule: OutsidePeers;
  readonly #own = new SocketEnds('launcher', null);
  readonly #ends = new Map<string, Known>();
  /** The keys of the sockets that have begun to connect since all processes were last idle. */
  readonly #begun = new Set<string>();
  /**
   * The Unix socket paths at which the run's processes have listened. A retrying client can connect to one
   * before its own process has learned of it.
   */
  readonly #ownPaths = new Set<string>();
  #lastContact: (Contact & Hold) | null = null;

  /** @param rule the option `outsidePeers`, or undefined if the user has not set it. */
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

  /** Whether a Node.js process of the run has a connection with this local port. */
  isOfMember(port: number): boolean {
    return [...this.#ends].some(([key, { member }]) => member !== null && key.startsWith(`${port}>`));
  }

  /**
   * Returns why a connection prevents a clock jump, or null. Call it only when all processes are idle, so
   * that each has reported its sockets.
   */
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
    // A connection is internal to the run if its other end is known, or if a process has reported beginning
    // it. A client that exits or gives up early reports only that beginning.
    known.isPaired ||= other !== undefined || this.#begun.has(otherKey);
    if (known.isPaired || end.peer === 'inside') {
      const isUnread = other !== undefined && hasUnread(end, other);
      const isUnaccepted = !known.isPaired && !end.isClosed;
      return isUnread || isUnaccepted ? { ...IN_FLIGHT, who } : null;
    }
    // A database connection is judged by the process that owns it, which parses its protocol.
    if (end.peer === 'database') return null;
    if (end.peer === 'unknown' && this.#ownPaths.has(end.name)) return null;
    const cause = causeOutside(end, rule);
    const contact = known.contactMs === null ? null : contactOf(end, this.#rule, known.contactMs);
    // For the launcher's own sockets, a closed connection does not delay clock jumps. Its client must have
    // been a program of this run, such as redis-cli, because no others know the port.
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
