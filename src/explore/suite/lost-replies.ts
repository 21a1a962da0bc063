/**
 * Drops the replies to the writes of one call site during a run, and pairs each such write with its retry.
 */
import type { ReplyFrame } from '../../server/resp/reply-decoder.js';
import { isRefused } from '../diagnosis/retries.js';
import type { RepeatedRead } from '../diagnosis/retry-rules.js';
import { replyFrameText } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import {
  hasChangedData,
  type ProxiedRead,
  type ProxiedWrite,
  type ProxyListener,
  type WrittenKey,
} from './command-proxy.js';
import { ConsumedItemTracker } from './consumed-items.js';
import { AdditiveChanges, type KeyChange, KeysBeforeAndAfter, keyChangeOf } from './effects.js';

const MAX_LOSSES = 100;
/**
 * How many writes to one key lose their reply in a row. After that only the 8th, 16th, 32nd ... write does,
 * so that a client can still acquire a lock.
 */
const FIRST_OF_KEY = 4;
/**
 * No more replies are dropped while this many writes lack a retry, because the client seems not to resend.
 */
const MAX_UNANSWERED = 3;

export interface LostReply {
  readonly first: ProxiedWrite;
  /** The retry of the write. Null if the client has not sent it again. */
  again: ProxiedWrite | null;
  /** Whether the write's retry left its keys unchanged. */
  isRedundant: boolean;
  /** The changes that the write and its retry have made to their keys. */
  readonly changes: KeyChange[];
  /**
   * Whether the write comes from the call site under test, rather than only sharing a batch with such a
   * write.
   */
  readonly isAtPlace: boolean;
  /** The write's number among those of its call site, counted from 1. */
  readonly nth: number;
  /** The writes that have lost their replies together, including this one. */
  readonly batch: readonly ProxiedWrite[];
  /** An earlier read of the same batch that saw this write's effect when both were sent again. */
  reread?: RepeatedRead;
  /**
   * The application's write that deleted an item which the first attempt had moved to another key, as LMOVE
   * does. It is set after the run.
   */
  discard?: ProxiedWrite;
  /**
   * The number of the newest connection when the reply was lost. A retry comes on one with a higher number.
   */
  newest: number;
}

export interface LostReplyPlan {
  /**
   * Whether a write comes from the call site under test. Called once for each first attempt that had an
   * effect.
   */
  readonly isAtPlace: (write: ProxiedWrite) => boolean;
  /**
   * Whether `later`, which is identical to `first`, is a separate call by the application and not a retry.
   */
  readonly isOtherCall: (first: ProxiedWrite, later: ProxiedWrite) => boolean;
  /**
   * Which writes from the call site under test lose their replies:
   * - `all` or `first`: all writes, or only the first.
   * - `one-way`: only writes whose retries cannot cancel each other out, as INCR and DECR would.
   * - `partN`: writes whose sequence number has bit N set. For any two writes, some N selects just one.
   * - `alone`: like `all`, but only replies to the same socket write are lost. The client gets the replies to
   *   its earlier socket writes, and its later socket writes never reach the node.
   */
  readonly choice: 'all' | 'alone' | 'first' | 'one-way' | `part${number}`;
  /** Which retries are skipped and answered with the lost reply: none, those of other call sites, or all. */
  readonly undoes: 'none' | 'others' | 'all';
}

export class LostReplies implements ProxyListener {
  readonly kept = new ConsumedItemTracker();
  readonly #plan: LostReplyPlan;
  readonly #all: LostReply[] = [];
  /** The writes with a lost reply whose retry has not arrived yet, by fingerprint and oldest first. */
  readonly #awaited = new Map<string, LostReply[]>();
  readonly #retries = new WeakMap<ProxiedWrite, LostReply>();
  /** The writes from the call site under test, each with its sequence number. */
  readonly #atPlace = new WeakMap<ProxiedWrite, number>();
  /**
   * The reads whose replies were lost with a write and that have not been resent yet, by fingerprint and
   * oldest first.
   */
  readonly #awaitedReads = new Map<string, { readonly read: ProxiedRead; readonly loss: LostReply }[]>();
  readonly #rereads = new WeakMap<ProxiedRead, ProxiedRead>();
  /** How often each write has arrived, by fingerprint. */
  readonly #arrivals = new Map<string, number>();
  readonly #secrets: Secrets;
  readonly #countsOfKeys = new Map<string, number>();
  /** For each connection, the number of its last batch of commands that contained a retry. */
  readonly #retryBatches = new Map<number, number>();
  readonly #changes = new WeakMap<ProxiedWrite, KeyChange[]>();
  readonly #comparisons = new WeakMap<ProxiedWrite, KeysBeforeAndAfter>();
  readonly #tally = new AdditiveChanges();
  /**
   * The writes that were not chosen to lose their reply. They must not run twice, even if the client resends
   * them because another reply of their pipeline was dropped.
   */
  readonly #spared = new WeakSet<ProxiedWrite>();
  #closed = 0;
  #writes = 0;

  constructor(plan: LostReplyPlan, secrets: Secrets) {
    this.#secrets = secrets;
    this.#plan = plan;
  }

  /** The lost replies to writes from the call site under test. */
  get all(): LostReply[] {
    return this.#all.filter(({ isAtPlace }) => isAtPlace);
  }

  /**
   * Maps every write whose reply was dropped to its retry, or to null if it has none. It is not limited to
   * the call site under test.
   */
  get retries(): Map<ProxiedWrite, ProxiedWrite | null> {
    return new Map(this.#all.map(({ first, again }) => [first, again]));
  }

  /** How many connections were closed to drop replies. */
  get closed(): number {
    return this.#closed;
  }

  /** How often an identical write has arrived in this run. */
  countOf({ fingerprint }: ProxiedWrite): number {
    return this.#arrivals.get(fingerprint) ?? 0;
  }

  beforeRead(again: ProxiedRead): ReplyFrame | undefined {
    this.kept.onUse(again.facts);
    const awaited = this.#awaitedReads.get(again.facts.fingerprint) ?? [];
    const found = awaited.find(({ loss }) => loss.again === null && again.connection > loss.newest);
    if (found === undefined) return undefined;
    awaited.splice(awaited.indexOf(found), 1);
    this.#rereads.set(found.read, again);
    return this.#isUndone(found.loss) ? found.read.frame : undefined;
  }

  beforeRun(write: ProxiedWrite): ReplyFrame | undefined {
    this.#arrivals.set(write.fingerprint, this.countOf(write) + 1);
    const loss = this.#awaited
      .get(write.fingerprint)
      ?.find(({ first, newest }) => write.connection > newest && !this.#plan.isOtherCall(first, write));
    if (loss === undefined) return undefined;
    this.#retries.set(write, loss);
    this.#retryBatches.set(write.connection, write.position.batch);
    // Record the retry before it runs, because a blocking command that finds nothing more never gets a reply.
    loss.again = write;
    const awaited = this.#awaited.get(write.fingerprint) as LostReply[];
    awaited.splice(awaited.indexOf(loss), 1);
    if (this.#isUndone(loss)) return loss.first.frame;
    this.#compareReads(loss);
    this.#comparisons.set(write, new KeysBeforeAndAfter());
    this.#changes.set(write, loss.changes);
    return undefined;
  }

  onKey(write: ProxiedWrite, use: WrittenKey): (hasChanged: boolean) => void {
    this.kept.onKey(write, use);
    this.#comparisons.get(write)?.note(write, use);
    return (hasChanged) => {
      const change = hasChanged ? keyChangeOf(use) : null;
      if (change !== null && !this.#changes.get(write)?.push(change)) this.#changes.set(write, [change]);
    };
  }

  afterRun(write: ProxiedWrite): boolean {
    this.kept.afterRun(write);
    const loss = this.#retries.get(write);
    if (loss !== undefined) loss.isRedundant = this.#comparisons.get(write)?.isUnchanged(write) === true;
    if (loss !== undefined && isRefused(write)) {
      loss.again = null;
      this.#await(loss);
    }
    if (loss !== undefined || !hasChangedData(write) || !this.#plan.isAtPlace(write)) return false;
    const { choice } = this.#plan;
    if (choice === 'one-way' && !this.#tally.add(this.#changes.get(write) ?? [])) {
      this.#spared.add(write);
      return false;
    }
    const [key = ''] = write.keys;
    const nth = (this.#countsOfKeys.get(key) ?? 0) + 1;
    this.#countsOfKeys.set(key, nth);
    this.#writes++;
    if (choice.startsWith('part') && ((this.#writes >> Number(choice.slice('part'.length))) & 1) === 0) {
      this.#spared.add(write);
      return false;
    }
    this.#atPlace.set(write, this.#writes);
    this.kept.follow(write);
    return (
      this.#closed < (choice === 'first' ? 1 : MAX_LOSSES) &&
      (nth <= FIRST_OF_KEY || Number.isInteger(Math.log2(nth))) &&
      this.#retryBatches.get(write.connection) !== write.position.batch &&
      this.#unanswered < MAX_UNANSWERED
    );
  }

  onLost(writes: readonly ProxiedWrite[], newest: number): void {
    this.#closed++;
    for (const first of writes) {
      const retried = this.#retries.get(first);
      if (retried === undefined ? !hasChangedData(first) : retried.again === null) continue;
      const loss = retried ?? {
        first,
        batch: writes,
        again: null,
        isRedundant: false,
        changes: this.#changes.get(first) ?? [],
        isAtPlace: this.#atPlace.has(first),
        nth: this.#atPlace.get(first) ?? 0,
        newest,
      };
      loss.newest = newest;
      if (retried === undefined) this.#all.push(loss);
      for (const read of retried === undefined ? first.reads : []) {
        const { fingerprint } = read.facts;
        if (!this.#awaitedReads.get(fingerprint)?.push({ read, loss }))
          this.#awaitedReads.set(fingerprint, [{ read, loss }]);
      }
      this.#await(loss);
    }
  }

  #isUndone({ isAtPlace, first }: LostReply): boolean {
    const { undoes } = this.#plan;
    return undoes === 'all' || (undoes === 'others' && !isAtPlace) || this.#spared.has(first);
  }

  #compareReads(loss: LostReply): void {
    const shown = ({ facts: { text }, frame }: ProxiedRead) => ({
      text,
      reply: replyFrameText(frame, this.#secrets),
    });
    for (const read of loss.first.reads) {
      const again = this.#rereads.get(read);
      if (again !== undefined && again.frame.length > 0 && again.frame.join('') !== read.frame.join(''))
        loss.reread ??= { first: shown(read), again: shown(again) };
    }
  }

  get #unanswered(): number {
    let count = 0;
    for (const [fingerprint, losses] of this.#awaited)
      if (losses.length === 0) this.#awaited.delete(fingerprint);
      else count += losses.filter(({ isAtPlace }) => isAtPlace).length;
    return count;
  }

  #await(loss: LostReply): void {
    const { fingerprint } = loss.first;
    if (!this.#awaited.get(fingerprint)?.push(loss)) this.#awaited.set(fingerprint, [loss]);
  }
}
