/**
 * Tests one line of code that sends writes (a call site). The tests are run while the replies to those writes
 * are dropped. If they fail, a rerun in which retries have no effect checks that the retry is the cause.
 */
import {
  consumingCallOf,
  judgeRetriedOverwrite,
  judgeRetry,
  type RepeatedRead,
  type RetryVerdict,
} from '../diagnosis/retry-rules.js';
import type { Secrets } from '../secrets.js';
import { fileAndLineOf as lineOf } from '../stack-frames.js';
import type { FindingCause } from '../types.js';
import { CommandProxy, type ProxiedWrite } from './command-proxy.js';
import { destinationKeysOf } from './consumed-items.js';
import { AdditiveChanges } from './effects.js';
import { LostReplies, type LostReply, type LostReplyPlan } from './lost-replies.js';
import { MAX_RECORDED_WRITES } from './recording.js';
import type { CommandSender, CommandSenders } from './senders.js';
import type { WriteSite, WriteSites } from './write-sites.js';

/**
 * How many runs drop the replies to only a subset of a call site's writes. Run N picks the writes whose
 * sequence number has bit N set.
 */
const MAX_PARTS = 4;
/** How often a run is attempted if it attributes writes to the wrong source line. */
const MAX_ATTEMPTS = 3;

export type WriteSelection = LostReplyPlan['choice'];
type LossOptions = Pick<LostReplyPlan, 'choice' | 'undoes'>;

/**
 * Selects a run's timeout. `extended` and `replay` get more time, and the output of a `replay` is printed.
 */
export type RunMode = 'usual' | 'extended' | 'replay';

export interface TestCommandRun {
  readonly proxy: CommandProxy;
  /** Real time after which the test command is killed. */
  readonly limitMs: number;
  /** Whether the test command's output is printed. */
  readonly isShown: boolean;
}

export interface RunOutcome {
  readonly code: number;
  readonly hasHung: boolean;
  readonly realMs: number;
  readonly output: string;
}

export interface HarmfulRetry extends RetryVerdict {
  readonly first: ProxiedWrite;
  readonly again: ProxiedWrite;
  readonly reread: RepeatedRead | undefined;
  readonly discard?: ProxiedWrite | undefined;
}

/** A run that has failed, and in which a retry did harm. */
export interface FailedRun {
  readonly repeat: HarmfulRetry;
  readonly outcome: RunOutcome;
  /** How many replies were lost. */
  readonly losses: number;
  /**
   * The output of the passing rerun in which retries had no effect. Null in a replay, which has no such
   * rerun.
   */
  readonly passing: string | null;
}

/**
 * The result of losing the replies at one call site.
 * - `harmless`, `unnoticed`: the test command passes. In the second case a retry changed data again, or its
 *   data was lost.
 * - `not-resent`, `other-cause`, `recoverable`, `unconfirmed`: it fails, and that proves nothing.
 * - `mixed-up`: the lost replies were not those of the call site.
 */
export type TrialResult =
  | {
      readonly result: 'harmless' | 'not-reached' | 'mixed-up' | 'not-resent' | 'recoverable' | 'unconfirmed';
    }
  | {
      readonly result: 'unnoticed';
      readonly mayHaveCancelled: boolean;
      readonly parts: readonly WriteSelection[];
    }
  | { readonly result: 'other-cause'; readonly mayPassWithFewer: boolean }
  | ({ readonly result: 'finding' | 'accepted' } & FailedRun);

export interface TrialTools {
  readonly sites: WriteSites;
  readonly secrets: Secrets;
  readonly run: (proxy: CommandProxy, mode: RunMode) => Promise<RunOutcome>;
  readonly showsFailure: (outcome: RunOutcome) => boolean;
  readonly isAccepted: (cause: FindingCause, site: WriteSite) => boolean;
}

export class WriteSiteTrials {
  /**
   * The call sites whose reply was dropped together with the reply to a separate socket write. They are
   * tested again with the choice `alone`, which drops only the replies to one socket write.
   */
  readonly batchedWithOthers = new Set<WriteSite>();
  readonly #tools: TrialTools;

  constructor(tools: TrialTools) {
    this.#tools = tools;
  }

  async try(site: WriteSite, choice: WriteSelection, isReplay: boolean): Promise<TrialResult> {
    const { outcome, losses, closed, misattributed, missed } = await this.#runUntilAttributed(
      site,
      { choice, undoes: 'none' },
      isReplay ? 'replay' : 'usual',
    );
    if (misattributed.size > 0 || (outcome.code === 0 && missed.size > 0)) return { result: 'mixed-up' };
    if (outcome.code === 0 || losses.length === 0) return passed(losses);
    const repeats = suspectsIn(losses);
    const repeat = repeats.find(({ cause }) => !this.#tools.isAccepted(cause, site)) ?? repeats[0];
    if (losses.every(({ again }) => again === null)) return { result: 'not-resent' };
    if (repeat === undefined) return { result: 'other-cause', mayPassWithFewer: false };
    if (repeats.some(isRecoverable)) return { result: 'recoverable' };
    const failed = { repeat, outcome, losses: closed, passing: null };
    if (this.#tools.isAccepted(repeat.cause, site)) return { result: 'accepted', ...failed };
    return isReplay ? { result: 'finding', ...failed } : await this.#prove(site, choice, failed);
  }

  /**
   * Tests several call sites in one run.
   * @returns null if the tests fail, and each has to be tried alone.
   */
  async tryTogether(sites: readonly WriteSite[]): Promise<Map<WriteSite, TrialResult> | null> {
    const { outcome, losses, placeOf, misattributed, missed } = await this.#run(
      sites,
      { choice: 'all', undoes: 'none' },
      'usual',
    );
    if (outcome.code !== 0) return null;
    const trials = sites
      .filter((site) => !misattributed.has(site) && !missed.has(site))
      .map((site) => [site, passed(losses.filter(({ first }) => placeOf.get(first) === site))] as const);
    // Leave out the results that may come from testing several call sites at once. One call site can use up
    // the limit on lost replies before a second is reached, or hide the effect of the second's retry.
    const undecided = mayHide(losses.filter(didHarm)) ? ['not-reached', 'unnoticed'] : ['not-reached'];
    return new Map(trials.filter(([, { result }]) => !undecided.includes(result)));
  }

  /**
   * Reruns the tests `runs` times with the same replies dropped, and returns whether they fail every time.
   * This rules out a flaky test. By chance, such a test can fail when retries take effect and pass when they
   * do not, but it seldom keeps failing.
   */
  async keepsFailing(site: WriteSite, choice: WriteSelection, runs: number): Promise<boolean> {
    for (let run = 0; run < runs; run++) {
      const { outcome, misattributed } = await this.#runUntilAttributed(site, { choice, undoes: 'none' });
      if (outcome.code === 0 || misattributed.size > 0) return false;
    }
    return true;
  }

  async #prove(site: WriteSite, choice: WriteSelection, failed: FailedRun): Promise<TrialResult> {
    // Rerun the tests to check that the retries caused the failure. Connections close and clients retry as
    // before, but the retries have no effect.
    const experiment = await this.#runUntilAttributed(site, { choice, undoes: 'all' });
    if (experiment.misattributed.size > 0) return { result: 'mixed-up' };
    // A failed rerun shows nothing if the client never resent the first write whose reply was dropped. That
    // happens if a suite uses one call site with two clients, and only the second client retries.
    if (experiment.outcome.code !== 0 && experiment.losses[0]?.again === null)
      return { result: 'not-resent' };
    // The tests fail even when retries have no effect, so the cause lies elsewhere. Count the lost replies of
    // both runs, because with --bail the rerun can get further than the original run.
    if (experiment.outcome.code !== 0)
      return { result: 'other-cause', mayPassWithFewer: Math.max(failed.losses, experiment.closed) > 1 };
    if (experiment.losses.every(({ again }) => again === null)) return { result: 'unconfirmed' };
    // The tests must also fail when only this call site's retries take effect, and not others in the same
    // pipeline.
    const { outcome, losses, misattributed } = await this.#runUntilAttributed(site, {
      choice,
      undoes: 'others',
    });
    if (misattributed.size > 0) return { result: 'mixed-up' };
    if (outcome.code === 0 || suspectsIn(losses).length === 0) return { result: 'unconfirmed' };
    // Extend the timeout if the run was killed before it printed a failure. A failure can slow the tests
    // down, as when it leaves something open that keeps the clock at real speed. Many runners print the
    // failed assertion only at their end.
    const isCutShort = failed.outcome.hasHung && !this.#tools.showsFailure(failed.outcome);
    const last = await this.#runUntilAttributed(
      site,
      { choice, undoes: 'none' },
      isCutShort ? 'extended' : 'usual',
    );
    if (last.misattributed.size > 0) return { result: 'mixed-up' };
    if (last.outcome.code === 0) return { result: 'unconfirmed' };
    return {
      result: 'finding',
      ...failed,
      outcome: (isCutShort ? last : failed).outcome,
      passing: experiment.outcome.output,
    };
  }

  async #runUntilAttributed(site: WriteSite, plan: LossOptions, mode: RunMode = 'usual') {
    for (let attempt = 1; ; attempt++) {
      const run = await this.#run([site], plan, mode);
      const isExact = run.misattributed.size === 0 && (run.outcome.code !== 0 || run.missed.size === 0);
      if (isExact || attempt === MAX_ATTEMPTS) return run;
    }
  }

  async #run(sites: readonly WriteSite[], plan: LossOptions, mode: RunMode) {
    const recognize = this.#tools.sites.recognizer();
    const kinds = new Set(sites.map(({ writes }) => writes[0].kind));
    const placeOf = new Map<ProxiedWrite, WriteSite | null>();
    const candidatesOf = ({ position }: ProxiedWrite): CommandSender[] =>
      proxy.senders?.candidatesFor(position) ?? [];
    const isOtherCall = (first: ProxiedWrite, later: ProxiedWrite): boolean =>
      this.#tools.sites.areApart(first, candidatesOf(first), candidatesOf(later));
    const isAtPlace = (write: ProxiedWrite): boolean => {
      if (!kinds.has(write.kind) || placeOf.size >= MAX_RECORDED_WRITES) return false;
      const site = recognize(write, candidatesOf(write));
      placeOf.set(write, site);
      return site !== null && sites.includes(site);
    };
    const losses = new LostReplies({ ...plan, isAtPlace, isOtherCall }, this.#tools.secrets);
    const proxy: CommandProxy = new CommandProxy(
      losses,
      this.#tools.secrets,
      plan.choice === 'alone' ? 'write' : 'burst',
    );
    const outcome = await this.#tools.run(proxy, mode);
    const senders = proxy.senders as CommandSenders;
    // If the run has sent a write no more often than the run without faults, its apparent retry was really a
    // separate call.
    if (outcome.code === 0 && plan.undoes === 'none')
      for (const loss of losses.all)
        if (losses.countOf(loss.first) <= this.#tools.sites.countOf(loss.first)) loss.again = null;
    for (const loss of losses.all) {
      if (isBatchedWithOthers(loss, senders))
        this.batchedWithOthers.add(placeOf.get(loss.first) as WriteSite);
      const discard = losses.kept.discardOf(loss.first);
      if (discard !== undefined && !isCleanup(discard, loss, senders)) loss.discard = discard;
    }
    const mistakes = this.#mistakesIn(sites, placeOf, losses, senders);
    return { outcome, losses: losses.all, closed: losses.closed, placeOf, ...mistakes };
  }

  /**
   * Compares the guessed call site of each write with its real sender, which is known after the run.
   * @returns the call sites to which a write was wrongly attributed, and those whose write was missed.
   */
  #mistakesIn(
    sites: readonly WriteSite[],
    guesses: ReadonlyMap<ProxiedWrite, WriteSite | null>,
    { retries }: LostReplies,
    senders: CommandSenders,
  ) {
    const [misattributed, missed] = [new Set<WriteSite>(), new Set<WriteSite>()];
    for (const [write, guess] of guesses) {
      const answered = retries.has(write) ? retries.get(write) : write;
      if (answered == null) continue;
      const sender = senders.of({ ...answered.position, refused: write.position.refused });
      const actual = this.#tools.sites.at(write, sender);
      if (actual === undefined || actual === guess) continue;
      if (actual === null && answered !== write && isOwnRetry(write, sender, senders)) continue;
      if (guess !== null && sites.includes(guess) && retries.has(write)) misattributed.add(guess);
      if (actual !== null && sites.includes(actual)) missed.add(actual);
    }
    return { misattributed, missed };
  }
}

function isBatchedWithOthers({ again, batch }: LostReply, senders: CommandSenders): boolean {
  const [first, last] = [batch[0], batch.at(-1)].map(
    (write) => write && senders.endOf('write', write.position, write.position.requestAt),
  );
  return again !== null && first !== last;
}

function passed(losses: readonly LostReply[]): TrialResult {
  if (losses.length === 0) return { result: 'not-reached' };
  const harmful = losses.filter(didHarm);
  return harmful.length === 0
    ? { result: 'harmless' }
    : {
        result: 'unnoticed',
        mayHaveCancelled: mayCancel(harmful),
        parts: mayHide(harmful) ? partsOf(harmful) : [],
      };
}

function didHarm(loss: LostReply): boolean {
  return repeatOf(loss).some((repeat) => repeat.cause !== 'retry-saw-own-write' && !isRecoverable(repeat));
}

function mayCancel(losses: readonly LostReply[]): boolean {
  const tally = new AdditiveChanges();
  return !losses.every(({ changes }) => tally.add(changes));
}

/**
 * Whether the effects of several retried writes can hide each other from a test. Even two increments can, if
 * the test only compares the two counters.
 */
function mayHide(losses: readonly LostReply[]): boolean {
  const targets = losses.map(({ first, changes }) => JSON.stringify([first.keys, changes]));
  return new Set(targets).size > 1 || mayCancel(losses);
}

/**
 * Returns the ways to drop only some of these replies. `partN` selects the writes whose sequence number has
 * bit N set.
 */
function partsOf(losses: readonly LostReply[]): WriteSelection[] {
  return Array.from({ length: MAX_PARTS }, (_, bit) => bit)
    .filter((bit) => new Set(losses.map(({ nth }) => (nth >> bit) & 1)).size > 1)
    .map((bit) => `part${bit}` as const);
}

/**
 * The retried writes that can explain a failed run. Those that seem harmless count only if there are no
 * others.
 */
function suspectsIn(losses: readonly LostReply[]): HarmfulRetry[] {
  const repeats = losses.flatMap(repeatOf);
  if (repeats.length > 0) return repeats;
  return losses.flatMap(({ first, again, reread }) => {
    const verdict = again && judgeRetriedOverwrite(first, again);
    return again && verdict ? { ...verdict, first, again, reread } : [];
  });
}

function repeatOf({ first, again, isRedundant, reread, discard }: LostReply): HarmfulRetry[] {
  if (again === null || (again.reply === null && consumingCallOf(first) === undefined)) return [];
  const calls = isRedundant ? again.calls.map((call) => ({ ...call, hasChanged: false })) : again.calls;
  const verdict = judgeRetry(first, { ...again, calls }, reread);
  return verdict === null ? [] : [{ ...verdict, first, again, reread, discard }];
}

/**
 * Whether the item that the client missed is still in Redis. Queues take such an item back after a while, and
 * a test seldom waits that long.
 */
function isRecoverable({ cause, first, discard }: HarmfulRetry): boolean {
  return cause === 'lost-result' && discard === undefined && destinationKeysOf(first).length > 0;
}

/**
 * Whether the deletion `discard` is only a test's cleanup: it comes from a line of a test that led to neither
 * the lost write nor its retry.
 */
function isCleanup(discard: ProxiedWrite, { first, again }: LostReply, senders: CommandSenders): boolean {
  const test = senders.of(discard.position)?.test ?? null;
  return test !== null && ![first, again].some((write) => write && senders.of(write.position)?.test === test);
}

/**
 * Whether the application, and not its Redis client, has resent the write, as from a `catch` block. The retry
 * then has another source line than the first attempt.
 */
function isOwnRetry(first: ProxiedWrite, sender: CommandSender | null, senders: CommandSenders): boolean {
  const lines = senders.candidatesFor(first.position).map(({ frame }) => lineOf(frame));
  return sender !== null && !sender.isTest && lines.length > 0 && !lines.includes(lineOf(sender.frame));
}
