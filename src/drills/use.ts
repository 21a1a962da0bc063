/** One way in which the application uses Redis, and whether it works again after an outage. */

import { escapeControlCharacters } from '../base/arguments.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import type { SlotRanges } from '../server/cluster/slots/slot-bitmap.js';
import type { AnsweredCommand, SeenCommand } from './command-watcher.js';
import type { KeyPattern } from './key-patterns.js';

/** How many misses make a cache owe a write. */
const MISSES = 3;
/** With this many commands on a shard, a use is sure to send it more. With this many slots there, also for new keys. */
const ENOUGH_FOR_A_SHARD = 5;
/** A use has paused if it is absent for this many of its longest gaps. */
const PAUSE_GAPS = 5;
/** Commands that come by chance have stopped if they are absent for this many of their average gaps. */
const SILENT_GAPS = 25;
/** A busy worker has stopped if it is absent for this many of its longest gaps. */
const BUSY_GAPS = 2;
const MOST_RECENT = 1000;

export interface UseTraits {
  readonly verb: string;
  readonly pattern: KeyPattern;
  readonly kind: SeenCommand['kind'];
  /** The longest usual time between two commands. Infinity if a busy worker has not shown it. */
  readonly gapMs: number;
  /** The average time between two commands, if they come by chance; 0 if they are regular. */
  readonly randomGapMs: number;
  /** Whether the request sends it, and not work in the background. */
  readonly isOwn: boolean;
  /** Whether it is a blocking read that waits for most of the time. */
  readonly isUsuallyBlocked: boolean;
  readonly hasOneKey: boolean;
  /** The keys of the blocking read, if it is that of a busy worker. */
  readonly queueKeys: readonly string[];
  /** The patterns of all keys of a script. */
  readonly scriptKeys: readonly string[];
  /** What its connections have given to CLIENT SETNAME. */
  readonly clientNames: readonly string[];
  /** What they have given to CLIENT SETINFO LIB-NAME. */
  readonly libraries: readonly string[];
}

export function nameOfUse(verb: string, pattern: KeyPattern): string {
  return escapeControlCharacters(`${verb} ${pattern.join('')}`.trimEnd());
}

export class Use {
  readonly name: string;
  readonly traits: UseTraits;
  /** For a write that only follows misses, as in a cache: the reads that miss. Otherwise null. */
  afterMissesOf: readonly Use[] | null = null;
  /** Whether an outage has met it. */
  isHit = false;
  /** The longest time that it took to come back; null if it has not come back from the latest outage. */
  recoveryMs: number | null = 0;
  /** For how long it must be absent before that cannot be chance. */
  silenceMs = 0;
  lastSuccessMs = Number.NEGATIVE_INFINITY;
  /** The latest successes. */
  #recent: AnsweredCommand[];
  readonly #recentMs: number;
  /** Whether a success shows that the use works where the outage was. */
  #counts: (command: SeenCommand) => boolean = () => true;
  #okAtMs = Number.NEGATIVE_INFINITY;
  /** Since when it has worked without a pause. */
  #backAtMs: number | null = null;
  #lastFailure: AnsweredCommand | null = null;
  #isUnsubscribed = false;
  /** The longest time between two jobs of a busy worker, also after the healthy calls. Null while that is unknown. */
  #jobMs: number | null;

  /** @param recentMs for how long a success tells where the use runs. */
  constructor(traits: UseTraits, successes: readonly AnsweredCommand[], recentMs: number) {
    this.name = nameOfUse(traits.verb, traits.pattern);
    this.traits = traits;
    this.#recent = successes.slice(-MOST_RECENT);
    this.#recentMs = recentMs;
    this.#jobMs = Number.isFinite(traits.gapMs) ? traits.gapMs : null;
  }

  /** Whether it is a busy worker that has not shown how long a job takes. */
  get hasUnknownGap(): boolean {
    return this.#jobMs === null;
  }

  /** For how long after the end of the watch it may still come; null if that is unknown. */
  get graceMs(): number | null {
    if (this.traits.queueKeys.length === 0) return this.traits.gapMs;
    return this.#jobMs === null ? null : BUSY_GAPS * this.#jobMs;
  }

  /** The node of the latest success. */
  get node(): TestNode {
    return (this.#recent.at(-1) as AnsweredCommand).node;
  }

  /** Whether it has succeeded since the nodes were last ok again. */
  get isActive(): boolean {
    return this.#current.length > 0;
  }

  /** Whether its latest commands have gone to several nodes. */
  get isSpread(): boolean {
    return this.#recent.some(({ node }) => node !== this.node);
  }

  /** The slots of its latest commands. */
  get slots(): number[] {
    return this.#recent.flatMap(({ slot }) => slot ?? []);
  }

  /** How often it has succeeded in each millisecond since that time. A client that waits counts once for each call. */
  rateSince(sinceMs: number, nowMs: number): number {
    const oldestMs = (this.#recent[0] as AnsweredCommand).atMs;
    const fromMs = this.#recent.length >= MOST_RECENT ? Math.max(sinceMs, oldestMs) : sinceMs;
    return this.#recent.filter(({ atMs }) => atMs >= fromMs).length / Math.max(1, nowMs - fromMs);
  }

  /** Whether it runs on the node. One that is spread over several must do so often enough to meet an outage there. */
  runsOn(node: TestNode): boolean {
    if (node === this.node) return this.isActive;
    const current = this.#current;
    const there = current.filter((command) => command.node === node);
    // A client that has moved to another node has left this one.
    return (
      there.length > 1 &&
      (there.at(-1) as AnsweredCommand).atMs >= (current.at(-1)?.atMs ?? 0) - this.#pauseMs
    );
  }

  onAnswer(command: AnsweredCommand): void {
    if (command.error !== null) {
      this.#lastFailure = command;
      return;
    }
    const gapMs = command.atMs - (this.#recent.at(-1) as AnsweredCommand).atMs;
    if (this.#jobMs !== null || gapMs > this.#recentMs / 2) this.#jobMs = Math.max(this.#jobMs ?? 0, gapMs);
    if (gapMs > this.#pauseMs) this.#backAtMs = null;
    if (this.#recent.push(command) > 2 * MOST_RECENT) this.#recent = this.#recent.slice(-MOST_RECENT);
    if (command.atMs < this.#okAtMs || !this.#counts(command)) return;
    this.#backAtMs ??= command.atMs;
    this.lastSuccessMs = command.atMs;
    this.#isUnsubscribed = false;
  }

  onUnsubscribe(): void {
    this.#isUnsubscribed = this.traits.hasOneKey;
  }

  /**
   * Call it when an outage begins. If the use is spread over shards, the others must not hide that the one with
   * these slots stays out of reach.
   */
  onOutage(shard: SlotRanges): void {
    const isInShard = (slot: number | null): boolean =>
      slot !== null && shard.some(([from, to]) => from <= slot && slot <= to);
    const slots = this.#latest.map(({ slot }) => slot);
    const there = slots.filter(isInShard);
    const known = new Set(slots);
    // A few keys may be replaced by others elsewhere, as in a rate limiter with a key for each minute.
    const mayMove = new Set(there).size < ENOUGH_FOR_A_SHARD;
    // The misses that remain may all be on other shards.
    const needsShard =
      this.afterMissesOf === null && there.length >= ENOUGH_FOR_A_SHARD && there.length < slots.length;
    this.#counts = ({ slot }) => !needsShard || isInShard(slot) || (mayMove && !known.has(slot));
    const shardGapMs = needsShard ? this.#recentMs / there.length : 0;
    this.silenceMs = SILENT_GAPS * Math.max(this.traits.randomGapMs, shardGapMs);
    this.#okAtMs = Number.POSITIVE_INFINITY;
    this.#backAtMs = null;
  }

  onNodesOk(nowMs: number): void {
    this.#okAtMs = nowMs;
  }

  /** Whether it should have succeeded since that time, and has not. */
  isMissingSince(sinceMs: number): boolean {
    if (this.#isUnsubscribed || this.lastSuccessMs >= sinceMs) return false;
    if (this.afterMissesOf === null) return true;
    const misses = this.afterMissesOf.flatMap((read) => read.#recent.filter(({ isMiss }) => isMiss));
    return misses.filter(({ atMs }) => atMs >= sinceMs).length >= MISSES;
  }

  /** The error of its latest failure, if that came since the given time. */
  errorSince(sinceMs: number): string | null {
    return this.#lastFailure !== null && this.#lastFailure.atMs >= sinceMs ? this.#lastFailure.error : null;
  }

  /** Ends the watch after one outage. */
  conclude(sinceMs: number): void {
    const backAtMs = this.lastSuccessMs >= sinceMs ? this.#backAtMs : null;
    this.recoveryMs = backAtMs === null ? null : Math.max(this.recoveryMs ?? 0, backAtMs - this.#okAtMs);
  }

  get #pauseMs(): number {
    return PAUSE_GAPS * this.traits.gapMs;
  }

  get #latest(): AnsweredCommand[] {
    const fromMs = (this.#recent.at(-1) as AnsweredCommand).atMs - this.#recentMs;
    return this.#recent.filter(({ atMs }) => atMs >= fromMs);
  }

  get #current(): AnsweredCommand[] {
    return this.#latest.filter(({ atMs }) => atMs >= this.#okAtMs);
  }
}
