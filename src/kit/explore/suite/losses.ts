/**
 * Drops the replies to the writes of one call site during a run, and pairs each such write with its retry.
 */
import type { ReplyFrame } from '../../../server/resp/reply-decoder.js';
import type { Reread } from '../diagnosis/repeat-rules.js';
import { isRefused } from '../diagnosis/retries.js';
import { replyText } from '../run/command-facts.js';
import type { Secrets } from '../secrets.js';
import { AdditiveChanges, type Change, Comparison, changeOf } from './effects.js';
import { KeptItems } from './kept-items.js';
import { hasWritten, type KeyUse, type Read, type WireListener, type Write } from './wire.js';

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

export interface Loss {
  readonly first: Write;
  /** The retry of the write. Null if the client has not sent it again. */
  again: Write | null;
  /** Whether the write's retry left its keys unchanged. */
  isRedundant: boolean;
  /** The changes that the write and its retry have made to their keys. */
  readonly changes: Change[];
  /**
   * Whether the write comes from the call site under test, rather than only sharing a batch with such a
   * write.
   */
  readonly isAtPlace: boolean;
  /** The write's number among those of its call site, counted from 1. */
  readonly nth: number;
  /** The writes that have lost their replies together, including this one. */
  readonly batch: readonly Write[];
  /** An earlier read of the same batch that saw this write's effect when both were sent again. */
  reread?: Reread;
  /**
   * The application's write that deleted an item which the first attempt had moved to another key, as LMOVE
   * does. It is set after the run.
   */
  discard?: Write;
  /**
   * The number of the newest connection when the reply was lost. A retry comes on one with a higher number.
   */
  newest: number;
}

export interface LossPlan {
  /**
   * Whether a write comes from the call site under test. Called once for each first attempt that had an
   * effect.
   */
  readonly isAtPlace: (write: Write) => boolean;
  /**
   * Whether `later`, which is identical to `first`, is a separate call by the application and not a retry.
   */
  readonly isOtherCall: (first: Write, later: Write) => boolean;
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

export class Losses implements WireListener {
  readonly kept = new KeptItems();
  readonly #plan: LossPlan;
  readonly #all: Loss[] = [];
  /** The writes with a lost reply whose retry has not arrived yet, by fingerprint and oldest first. */
  readonly #awaited = new Map<string, Loss[]>();
  readonly #retries = new WeakMap<Write, Loss>();
  /** The writes from the call site under test, each with its sequence number. */
  readonly #atPlace = new WeakMap<Write, number>();
  /**
   * The reads whose replies were lost with a write and that have not been resent yet, by fingerprint and
   * oldest first.
   */
  readonly #awaitedReads = new Map<string, { readonly read: Read; readonly loss: Loss }[]>();
  readonly #rereads = new WeakMap<Read, Read>();
  /** How often each write has arrived, by fingerprint. */
  readonly #arrivals = new Map<string, number>();
  readonly #secrets: Secrets;
  readonly #countsOfKeys = new Map<string, number>();
  /** For each connection, the number of its last batch of commands that contained a retry. */
  readonly #retryBatches = new Map<number, number>();
  readonly #changes = new WeakMap<Write, Change[]>();
  readonly #comparisons = new WeakMap<Write, Comparison>();
  readonly #tally = new AdditiveChanges();
  /**
   * The writes that were not chosen to lose their reply. They must not run twice, even if the client resends
   * them because another reply of their pipeline was dropped.
   */
  readonly #spared = new WeakSet<Write>();
  #closed = 0;
  #writes = 0;

  constructor(plan: LossPlan, secrets: Secrets) {
    this.#secrets = secrets;
    this.#plan = plan;
  }

  /** The lost replies to writes from the call site under test. */
  get all(): Loss[] {
    return this.#all.filter(({ isAtPlace }) => isAtPlace);
  }

  /**
   * Maps every write whose reply was dropped to its retry, or to null if it has none. It is not limited to
   * the call site under test.
   */
  get retries(): Map<Write, Write | null> {
    return new Map(this.#all.map(({ first, again }) => [first, again]));
  }

  /** How many connections were closed to drop replies. */
  get closed(): number {
    return this.#closed;
  }

  /** How often an identical write has arrived in this run. */
  countOf({ fingerprint }: Write): number {
    return this.#arrivals.get(fingerprint) ?? 0;
  }

  beforeRead(again: Read): ReplyFrame | undefined {
    this.kept.onUse(again.facts);
    const awaited = this.#awaitedReads.get(again.facts.fingerprint) ?? [];
    const found = awaited.find(({ loss }) => loss.again === null && again.connection > loss.newest);
    if (found === undefined) return undefined;
    awaited.splice(awaited.indexOf(found), 1);
    this.#rereads.set(found.read, again);
    return this.#isUndone(found.loss) ? found.read.frame : undefined;
  }

  beforeRun(write: Write): ReplyFrame | undefined {
    this.#arrivals.set(write.fingerprint, this.countOf(write) + 1);
    const loss = this.#awaited
      .get(write.fingerprint)
      ?.find(({ first, newest }) => write.connection > newest && !this.#plan.isOtherCall(first, write));
    if (loss === undefined) return undefined;
    this.#retries.set(write, loss);
    this.#retryBatches.set(write.connection, write.position.batch);
    // Record the retry before it runs, because a blocking command that finds nothing more never gets a reply.
    loss.again = write;
    const awaited = this.#awaited.get(write.fingerprint) as Loss[];
    awaited.splice(awaited.indexOf(loss), 1);
    if (this.#isUndone(loss)) return loss.first.frame;
    this.#compareReads(loss);
    this.#comparisons.set(write, new Comparison());
    this.#changes.set(write, loss.changes);
    return undefined;
  }

  onKey(write: Write, use: KeyUse): (hasChanged: boolean) => void {
    this.kept.onKey(write, use);
    this.#comparisons.get(write)?.note(write, use);
    return (hasChanged) => {
      const change = hasChanged ? changeOf(use) : null;
      if (change !== null && !this.#changes.get(write)?.push(change)) this.#changes.set(write, [change]);
    };
  }

  afterRun(write: Write): boolean {
    this.kept.afterRun(write);
    const loss = this.#retries.get(write);
    if (loss !== undefined) loss.isRedundant = this.#comparisons.get(write)?.isUnchanged(write) === true;
    if (loss !== undefined && isRefused(write)) {
      loss.again = null;
      this.#await(loss);
    }
    if (loss !== undefined || !hasWritten(write) || !this.#plan.isAtPlace(write)) return false;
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

  onLost(writes: readonly Write[], newest: number): void {
    this.#closed++;
    for (const first of writes) {
      const retried = this.#retries.get(first);
      if (retried === undefined ? !hasWritten(first) : retried.again === null) continue;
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

  #isUndone({ isAtPlace, first }: Loss): boolean {
    const { undoes } = this.#plan;
    return undoes === 'all' || (undoes === 'others' && !isAtPlace) || this.#spared.has(first);
  }

  #compareReads(loss: Loss): void {
    const shown = ({ facts: { text }, frame }: Read) => ({ text, reply: replyText(frame, this.#secrets) });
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

  #await(loss: Loss): void {
    const { fingerprint } = loss.first;
    if (!this.#awaited.get(fingerprint)?.push(loss)) this.#awaited.set(fingerprint, [loss]);
  }
}
