/** The table of known nodes, in the order in which their ids were learned, and the blacklist of CLUSTER FORGET. */

import type { ClusterHost } from '../cluster-host.js';
import { BLACKLIST_TTL_MS } from '../constants.js';
import { NodeCheckSchedule } from '../periodic/check-schedule.js';
import type { ClusterNode, NodeWatcher } from './cluster-node.js';
import type { NodeFieldArrays } from './node-arrays.js';

export class NodeTable implements NodeWatcher {
  readonly #host: Pick<ClusterHost, 'nowMs' | 'secondPhaseMs'>;
  /** The heartbeat fields of the preconfigured nodes. node-arrays.ts defines "row", "place" and "initial nodes". */
  readonly rows: NodeFieldArrays;
  readonly #byId = new Map<string, ClusterNode>();
  /** All nodes as an array, for random picks; rebuilt after a change. */
  #list: ClusterNode[] | null = null;
  readonly #schedule = new NodeCheckSchedule();
  #rowAt = new Int16Array(0);
  /** The preconfigured nodes, indexed by their row in `rows`. */
  readonly #initialNodes: ClusterNode[] = [];
  /** The number of other nodes without an outbound link, and the last node that was counted as one. */
  #unlinkedCount = 0;
  #lastUnlinked: ClusterNode | null = null;
  #suspects: { readonly at: number; readonly nodes: readonly ClusterNode[] } | null = null;
  #makeLink: NodeWatcher['makeLink'] | null = null;
  /** Tells the cron of changes: incremented by onNodeChanged(), and when a node is added, removed or renamed. */
  changes = 0;
  /** Incremented when a node gets or loses its outbound link. */
  linkChanges = 0;
  /** Forgotten ids and the time until which gossip may not bring them back. */
  readonly #blacklist = new Map<string, number>();

  constructor(host: Pick<ClusterHost, 'nowMs' | 'secondPhaseMs'>, rows: NodeFieldArrays) {
    this.#host = host;
    this.rows = rows;
  }

  get size(): number {
    return this.#byId.size;
  }

  get(id: string): ClusterNode | undefined {
    return this.#byId.get(id);
  }

  /** This table's entry for a node of another table. */
  counterpart(node: ClusterNode): ClusterNode | undefined {
    const { initialNodes } = this.rows;
    // A preconfigured node has the same row in both tables, which saves the lookup by ID.
    const own =
      initialNodes !== null && initialNodes === node.rows.initialNodes
        ? this.#initialNodes[node.row]
        : undefined;
    return own !== undefined && own.id === node.id && !own.isGone ? own : this.get(node.id);
  }

  /** Every known node, including this one and those in handshake. Do not modify the array. */
  get list(): readonly ClusterNode[] {
    if (this.#list === null) {
      this.#list = [...this.#byId.values()];
      this.#rowAt = new Int16Array(this.#list.length).fill(-1);
      for (let place = 0; place < this.#list.length; place++) {
        const node = this.#list[place] as ClusterNode;
        node.place = place;
        if (node.rows === this.rows) this.#rowAt[place] = node.row;
      }
      this.#schedule.begin(this.#list.length);
    }
    return this.#list;
  }

  /** Maps an index in `list` to that node's row in `rows`, or to -1 if its fields are stored elsewhere. */
  get rowAt(): Int16Array {
    return this.#rowAt;
  }

  /** The nodes that are flagged PFAIL, in the order of `list`, for the gossip of pings. */
  get suspects(): readonly ClusterNode[] {
    if (this.#suspects?.at !== this.changes)
      this.#suspects = { at: this.changes, nodes: this.list.filter((node) => node.isPossiblyFailing) };
    return this.#suspects.nodes;
  }

  /** The other nodes that have no outbound link, in the order of `list`. */
  get unlinked(): readonly ClusterNode[] {
    if (this.#unlinkedCount === 0) return [];
    const last = this.#lastUnlinked;
    if (this.#unlinkedCount === 1 && last !== null && !last.hasLink && !last.isGone) return [last];
    return this.list.filter((node) => !node.hasLink && !node.isMyself);
  }

  onNodeChanged(node: ClusterNode): void {
    this.changes++;
    this.#checkSoon(node);
  }

  /** Marks all other nodes as linked in both directions. `makeLink` creates each link on first use. */
  joinLazily(makeLink: NodeWatcher['makeLink']): void {
    this.#makeLink = makeLink;
    for (const node of this.list) if (!node.isMyself) node.joinLazily(this.#host.nowMs());
    this.#unlinkedCount = 0;
  }

  /** Creates the links that joinLazily() has put off. */
  makeLazyLinks(): void {
    for (const node of this.list) node.makeLazyLinks();
  }

  makeLink(node: ClusterNode, inbound: boolean): void {
    this.#makeLink?.(node, inbound);
  }

  onLinkChanged(node: ClusterNode, hadLink: boolean): void {
    this.linkChanges++;
    if (!node.isGone) {
      if (hadLink && !node.hasLink) this.#countUnlinked(node);
      else if (!hadLink && node.hasLink) this.#unlinkedCount--;
    }
    this.#checkSoon(node);
  }

  #countUnlinked(node: ClusterNode): void {
    this.#unlinkedCount++;
    this.#lastUnlinked = node;
  }

  #checkSoon(node: ClusterNode): void {
    if (this.#list !== null && this.#list[node.place] === node) this.#schedule.set(node.place, 0);
  }

  /** Makes the cron check every node on its next tick. */
  checkAll(): void {
    this.#schedule.begin(this.list.length);
  }

  /** Returns the indexes in `list` that the cron must check now. It reschedules each with checkAgainAt(). */
  takeDuePlaces(nowMs: number): readonly number[] {
    return this.#schedule.take(nowMs);
  }

  /** Schedules the cron's next check of the node at this index in `list`. A time of 0 means the next tick. */
  checkAgainAt(place: number, timeMs: number): void {
    this.#schedule.set(place, timeMs);
  }

  add(node: ClusterNode): void {
    this.#byId.set(node.id, node);
    node.watcher = this;
    if (node.rows === this.rows && this.rows.initialNodes !== null) this.#initialNodes[node.row] = node;
    if (!node.hasLink && !node.isMyself) this.#countUnlinked(node);
    this.#forgetList();
  }

  /** Removes only the table entry. node-removal.ts does the rest. */
  delete(node: ClusterNode): void {
    if (this.#byId.get(node.id) === node) this.#byId.delete(node.id);
    node.markGone();
    if (!node.hasLink && !node.isMyself) this.#unlinkedCount--;
    this.#forgetList();
  }

  /** Changes a node's id, after a handshake or CLUSTER RESET HARD. */
  rename(node: ClusterNode, id: string): void {
    this.#byId.delete(node.id);
    node.markRenamed();
    node.id = id;
    this.#byId.set(id, node);
    this.#forgetList();
  }

  #forgetList(): void {
    this.#list = null;
    this.changes++;
  }

  shiftTime(byMs: number): void {
    for (const node of this.list) node.shiftTime(byMs);
    for (const [id, untilMs] of this.#blacklist) this.#blacklist.set(id, untilMs + byMs);
    this.checkAll();
  }

  /** Keeps gossip from adding the id again for `ttlMs`, counted from the last full second as Redis does. */
  blacklist(id: string, ttlMs: number = BLACKLIST_TTL_MS): void {
    this.#dropExpiredBlacklist();
    this.#blacklist.set(id, this.#fullSecondMs() + ttlMs);
  }

  get hasBlacklisted(): boolean {
    return this.#blacklist.size > 0;
  }

  isBlacklisted(id: string): boolean {
    this.#dropExpiredBlacklist();
    return this.#blacklist.has(id);
  }

  /** The blacklisted ids, with their expiry times in Unix ms. */
  blacklisted(): IterableIterator<[id: string, untilMs: number]> {
    this.#dropExpiredBlacklist();
    return this.#blacklist.entries();
  }

  clearBlacklist(): void {
    this.#blacklist.clear();
  }

  #dropExpiredBlacklist(): void {
    if (this.#blacklist.size === 0) return;
    const nowMs = this.#fullSecondMs();
    for (const [id, untilMs] of this.#blacklist) {
      if (untilMs < nowMs) this.#blacklist.delete(id);
    }
  }

  /** The start of the current second: the blacklist of Redis knows seconds only. */
  #fullSecondMs(): number {
    const nowMs = this.#host.nowMs();
    return nowMs - ((nowMs - (this.#host.secondPhaseMs ?? 0)) % 1000);
  }
}
