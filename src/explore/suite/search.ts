/**
 * `run --explore`: records one run of the test command, and then loses replies at each call site that writes,
 * as mutation testing tries each line.
 */
import { describeValue, throwInvalidArgument } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { countWithNoun } from '../../base/words.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { ProgressLine } from '../report/progress.js';
import type { Secrets } from '../secrets.js';
import type { RunFindingPattern } from '../types.js';
import { isAcceptedAt } from './accepted.js';
import { CommandProxy } from './command-proxy.js';
import { failingLines, showsFailure } from './failing-output.js';
import { type KeyWithLateTtl, WriteRecorder } from './recording.js';
import type { CommandSenders } from './senders.js';
import {
  type FailedRun,
  type RunOutcome,
  type TestCommandRun,
  type TrialResult,
  type WriteSelection,
  WriteSiteTrials,
} from './trials.js';
import { isHarmless, isLowRisk, type WriteSite, WriteSites } from './write-sites.js';

/** The first run gets at least this much real time. */
const FIRST_RUN_MS = 600_000;
/** A later run counts as hung after twice the time of the first, plus this. */
const SPARE_MS = 10_000;
/** The factor by which the timeout is extended for a replay, or for repeating a run that timed out. */
const EXTENDED_TIMEOUT_FACTOR = 5;
/** Once a failure has not repeated, each finding has to fail in this many more runs. */
const RECHECKS = 3;
const REPLAY = /^(lost-reply|app-crash)@(\w+\.\w+\.\d+)(?::(alone|first|one-way|part\d))?$/;

export interface SuiteSearchOptions {
  readonly timeoutMs: number;
  readonly replay: string | undefined;
  readonly accept: readonly RunFindingPattern[];
  readonly secrets: Secrets;
  readonly signal: AbortSignal;
  readonly progress: Pick<ProgressLine, 'show' | 'clear'>;
  /** Runs the test command on new nodes. It rejects once the signal has aborted. */
  readonly run: (run: TestCommandRun) => Promise<RunOutcome>;
}

export type SuiteFinding = { readonly site: WriteSite; readonly replay: string } & (
  | ({ readonly fault: 'lost-reply'; readonly choice: WriteSelection } & FailedRun)
  | { readonly fault: 'app-crash'; readonly gap: KeyWithLateTtl; readonly later: WriteSite }
);

export interface SuiteResult {
  readonly findings: readonly SuiteFinding[];
  readonly accepted: readonly SuiteFinding[];
  readonly sites: WriteSites;
  /**
   * The result for each call site that was tried. The others were harmless, or the search ended before them.
   */
  readonly trials: ReadonlyMap<WriteSite, TrialResult>;
  /** The test command's output in the run without faults. */
  readonly output: string;
  readonly runs: number;
  readonly realMs: number;
  readonly ending: 'complete' | 'timeout' | 'interrupted' | 'replay' | 'replay-without-place';
  readonly hasUnseenCommands: boolean;
  readonly hasTooManyWrites: boolean;
}

export class SuiteSearch {
  readonly #plan: SuiteSearchOptions;
  readonly #replay: RegExpExecArray | null;
  readonly #startMs = realMonotonicMs();
  readonly #trials = new Map<WriteSite, TrialResult>();
  readonly #findings: SuiteFinding[] = [];
  readonly #accepted: SuiteFinding[] = [];
  #candidates: readonly WriteSite[] = [];
  #runs = 0;

  /** @throws RedisTestClusterError INVALID_ARGUMENT if the replay string is malformed. */
  constructor(plan: SuiteSearchOptions) {
    this.#plan = plan;
    this.#replay = REPLAY.exec(plan.replay ?? '');
    if (plan.replay !== undefined && this.#replay === null)
      throwInvalidArgument(
        'run',
        `--replay must be copied from the Replay line of a finding, got ${describeValue(plan.replay)}`,
      );
  }

  /**
   * Records the test command, and then tries its call sites.
   * @throws RedisTestClusterError EXPLORATION_FAILED if it fails without faults, or if no call site can be
   * tried.
   */
  async run(): Promise<SuiteResult> {
    const { secrets, timeoutMs, accept, signal } = this.#plan;
    const recording = new WriteRecorder();
    const proxy = new CommandProxy(recording, secrets);
    const clean = await this.#run({
      proxy,
      isShown: false,
      limitMs: Math.max(timeoutMs, FIRST_RUN_MS),
    });
    if (clean.code !== 0) throw failsWithoutFaults(clean, secrets);
    const senders = proxy.senders as CommandSenders;
    const sites = new WriteSites(recording.writes, senders);
    if (sites.all.length === 0 && this.#replay === null) throw nothingToExplore(sites);
    this.#addGaps(recording.gaps, sites, senders);
    const limitMs = 2 * clean.realMs + SPARE_MS;
    const limits = {
      usual: limitMs,
      extended: EXTENDED_TIMEOUT_FACTOR * limitMs,
      replay: Math.max(EXTENDED_TIMEOUT_FACTOR * limitMs, timeoutMs),
    };
    const trials = new WriteSiteTrials({
      sites,
      secrets,
      run: (proxy, mode) => this.#run({ proxy, isShown: mode === 'replay', limitMs: limits[mode] }),
      showsFailure,
      isAccepted: (cause, site) => isAcceptedAt(accept, cause, site),
    });
    const ending = await (this.#replay === null
      ? this.#tryAll(sites, trials)
      : this.#repeat(sites, trials)
    ).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return 'interrupted' as const;
    });
    if (ending === 'timeout' && this.#trials.size === 0 && this.#findings.length === 0)
      throw failure(
        'no place was tried, because the run without faults has used up the time. Raise --timeout, or run fewer test files.',
      );
    return {
      findings: this.#findings,
      accepted: this.#accepted,
      sites,
      trials: this.#trials,
      output: clean.output,
      runs: this.#runs,
      realMs: realMonotonicMs() - this.#startMs,
      ending,
      hasUnseenCommands: proxy.hasUnseenCommands,
      hasTooManyWrites: recording.isFull,
    };
  }

  async #tryAll(sites: WriteSites, trials: WriteSiteTrials): Promise<SuiteResult['ending']> {
    this.#candidates = sites.all.filter((site) => !isHarmless(site));
    const lowRisk = this.#candidates.filter(isLowRisk);
    const parts: (readonly [WriteSite, WriteSelection])[] = [];
    for (const site of this.#candidates) {
      if (site === lowRisk[0] && lowRisk.length > 2 && !this.#isLate)
        for (const [one, trial] of (await trials.tryTogether(lowRisk)) ?? []) this.#trials.set(one, trial);
      if (this.#trials.has(site)) continue;
      if (this.#isLate) return 'timeout';
      const trial = await trials.try(site, 'all', false);
      this.#note(site, trial, 'all');
      if (trial.result === 'unnoticed') parts.push(...trial.parts.map((part) => [site, part] as const));
      if (trial.result !== 'unnoticed' || !trial.mayHaveCancelled) continue;
      const oneWay = await trials.try(site, 'one-way', false);
      if (oneWay.result !== 'harmless' && oneWay.result !== 'not-reached')
        this.#note(site, oneWay, 'one-way');
    }
    // If the tests failed even with harmless retries, try that call site again with only one lost reply. Each
    // lost reply causes a reconnect, and the delay of many reconnects can be enough to fail a test.
    for (const [site, trial] of this.#trials) {
      if (trial.result !== 'other-cause' || !trial.mayPassWithFewer || this.#isLate) continue;
      const single = await trials.try(site, 'first', false);
      if ('repeat' in single) this.#note(site, single, 'first');
    }
    parts.unshift(...[...trials.batchedWithOthers].map((site) => [site, 'alone'] as const));
    // Runs that lose only some of the replies seldom find more, so they come after every call site has been
    // tried.
    for (const [site, part] of parts) {
      if ('repeat' in (this.#trials.get(site) as TrialResult)) continue;
      if (this.#isLate) return 'timeout';
      const trial = await trials.try(site, part, false);
      if ('repeat' in trial || trial.result === 'mixed-up') this.#note(site, trial, part);
    }
    if ([...this.#trials.values()].some(({ result }) => result === 'unconfirmed'))
      await this.#recheck(trials);
    return 'complete';
  }

  async #recheck(trials: WriteSiteTrials): Promise<void> {
    for (const finding of [...this.#findings]) {
      if (finding.fault !== 'lost-reply' || this.#isLate) continue;
      if (await trials.keepsFailing(finding.site, finding.choice, RECHECKS)) continue;
      this.#findings.splice(this.#findings.indexOf(finding), 1);
      this.#trials.set(finding.site, { result: 'unconfirmed' });
    }
  }

  async #repeat(sites: WriteSites, trials: WriteSiteTrials): Promise<SuiteResult['ending']> {
    const [, fault, id, choice = 'all'] = this.#replay as RegExpExecArray;
    const site = sites.all.find((one) => one.id === id);
    if (site === undefined) return 'replay-without-place';
    if (fault !== 'lost-reply') return 'replay';
    this.#candidates = [site];
    this.#note(site, await trials.try(site, choice as WriteSelection, true), choice as WriteSelection);
    return 'replay';
  }

  #note(site: WriteSite, trial: TrialResult, choice: WriteSelection): void {
    this.#trials.set(site, trial);
    if (!('repeat' in trial)) return;
    const finding = {
      ...trial,
      fault: 'lost-reply',
      site,
      choice,
      replay: `lost-reply@${site.id}${choice === 'all' ? '' : `:${choice}`}`,
    } as const;
    (trial.result === 'finding' ? this.#findings : this.#accepted).push(finding);
  }

  #addGaps(gaps: readonly KeyWithLateTtl[], sites: WriteSites, senders: CommandSenders): void {
    const seen = new Set<WriteSite>();
    for (const gap of gaps) {
      const { first, second } = gap;
      const [site, later] = [sites.of(first), sites.of(second)];
      if (site === undefined || later === undefined || seen.has(site)) continue;
      const [one = null, other = null] = [first, second].map(({ position }) => senders.of(position)?.test);
      // Do not report a write and its separate EXPIRE if they come from two lines of a test, which sets the
      // TTL later on purpose, or from one pipeline.
      if (
        (one !== null && other !== null && one !== other) ||
        senders.areTogether(first.position, second.position)
      )
        continue;
      seen.add(site);
      const replay = `app-crash@${site.id}`;
      if ((this.#plan.replay ?? replay) !== replay) continue;
      const isAccepted = isAcceptedAt(this.#plan.accept, 'partial-update', site);
      (isAccepted ? this.#accepted : this.#findings).push({ fault: 'app-crash', site, later, gap, replay });
    }
  }

  get #isLate(): boolean {
    return realMonotonicMs() - this.#startMs >= this.#plan.timeoutMs;
  }

  #run(run: TestCommandRun): Promise<RunOutcome> {
    const { progress } = this.#plan;
    const tried = `${this.#trials.size} of ${countWithNoun(this.#candidates.length, 'place')}`;
    progress.show(
      ++this.#runs,
      this.#runs === 1 ? 'recording' : `${tried}, ${countWithNoun(this.#findings.length, 'problem')}`,
    );
    if (run.isShown) progress.clear();
    return this.#plan.run(run);
  }
}

function failure(message: string): RedisTestClusterError {
  return new RedisTestClusterError('EXPLORATION_FAILED', `run --explore: ${message}`);
}

function failsWithoutFaults(outcome: RunOutcome, secrets: Secrets): RedisTestClusterError {
  const advice = outcome.hasHung
    ? 'It must end by itself: turn off any watch mode, or raise --timeout.'
    : 'Make it pass under run without --explore, or leave out the tests that fail. This run is slower, because it notes the stack of each Redis call.';
  return failure(
    [`the command fails without faults. ${advice}`, ...failingLines(outcome, [], secrets)].join('\n  '),
  );
}

function nothingToExplore({ inTests }: WriteSites): RedisTestClusterError {
  return failure(
    inTests === 0
      ? "the command has written nothing to the launcher's nodes, so there is nothing to explore. Check that its tests use them, and not a mock or a server that they start."
      : 'only test files have written to Redis, so there is nothing to explore. The application must lie outside of folders such as test/.',
  );
}
