/**
 * `run --explore`: records one run of the test command, and then loses replies at each call site that writes,
 * as mutation testing tries each line.
 */
import { invalid, show } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { counted } from '../../../base/words.js';
import { realMonotonicMs } from '../../../runtime/natives.js';
import type { Progress } from '../report/progress.js';
import type { Secrets } from '../secrets.js';
import type { RunFindingPattern } from '../types.js';
import { isAcceptedAt } from './accepted.js';
import { failingLines, showsFailure } from './failing-output.js';
import { isHarmless, isLowRisk, type Place, Places } from './places.js';
import { Recording, type TtlGap } from './recording.js';
import type { Senders } from './senders.js';
import {
  type Choice,
  type CommandRun,
  type FailedRun,
  type RunOutcome,
  type Trial,
  Trials,
} from './trials.js';
import { Wire } from './wire.js';

/** The first run gets at least this much real time. */
const FIRST_RUN_MS = 600_000;
/** A later run counts as hung after twice the time of the first, plus this. */
const SPARE_MS = 10_000;
/** The factor by which the timeout is extended for a replay, or for repeating a run that timed out. */
const EXTENDED_TIMEOUT_FACTOR = 5;
/** Once a failure has not repeated, each finding has to fail in this many more runs. */
const RECHECKS = 3;
const REPLAY = /^(lost-reply|app-crash)@(\w+\.\w+\.\d+)(?::(alone|first|one-way|part\d))?$/;

export interface SuitePlan {
  readonly timeoutMs: number;
  readonly replay: string | undefined;
  readonly accept: readonly RunFindingPattern[];
  readonly secrets: Secrets;
  readonly signal: AbortSignal;
  readonly progress: Pick<Progress, 'show' | 'clear'>;
  /** Runs the test command on new nodes. It rejects once the signal has aborted. */
  readonly run: (run: CommandRun) => Promise<RunOutcome>;
}

export type SuiteFinding = { readonly place: Place; readonly replay: string } & (
  | ({ readonly fault: 'lost-reply'; readonly choice: Choice } & FailedRun)
  | { readonly fault: 'app-crash'; readonly gap: TtlGap; readonly later: Place }
);

export interface SuiteResult {
  readonly findings: readonly SuiteFinding[];
  readonly accepted: readonly SuiteFinding[];
  readonly places: Places;
  /**
   * The result for each call site that was tried. The others were harmless, or the search ended before them.
   */
  readonly trials: ReadonlyMap<Place, Trial>;
  /** The test command's output in the run without faults. */
  readonly output: string;
  readonly runs: number;
  readonly realMs: number;
  readonly ending: 'complete' | 'timeout' | 'interrupted' | 'replay' | 'replay-without-place';
  readonly hasUnseenCommands: boolean;
  readonly hasTooManyWrites: boolean;
}

export class SuiteSearch {
  readonly #plan: SuitePlan;
  readonly #replay: RegExpExecArray | null;
  readonly #startMs = realMonotonicMs();
  readonly #trials = new Map<Place, Trial>();
  readonly #findings: SuiteFinding[] = [];
  readonly #accepted: SuiteFinding[] = [];
  #candidates: readonly Place[] = [];
  #runs = 0;

  /** @throws RedisTestClusterError INVALID_ARGUMENT if the replay string is malformed. */
  constructor(plan: SuitePlan) {
    this.#plan = plan;
    this.#replay = REPLAY.exec(plan.replay ?? '');
    if (plan.replay !== undefined && this.#replay === null)
      invalid('run', `--replay must be copied from the Replay line of a finding, got ${show(plan.replay)}`);
  }

  /**
   * Records the test command, and then tries its call sites.
   * @throws RedisTestClusterError EXPLORATION_FAILED if it fails without faults, or if no call site can be
   * tried.
   */
  async run(): Promise<SuiteResult> {
    const { secrets, timeoutMs, accept, signal } = this.#plan;
    const recording = new Recording();
    const wire = new Wire(recording, secrets);
    const clean = await this.#run({
      wire,
      isShown: false,
      limitMs: Math.max(timeoutMs, FIRST_RUN_MS),
    });
    if (clean.code !== 0) throw failsWithoutFaults(clean, secrets);
    const senders = wire.senders as Senders;
    const places = new Places(recording.writes, senders);
    if (places.all.length === 0 && this.#replay === null) throw nothingToExplore(places);
    this.#addGaps(recording.gaps, places, senders);
    const limitMs = 2 * clean.realMs + SPARE_MS;
    const limits = {
      usual: limitMs,
      extended: EXTENDED_TIMEOUT_FACTOR * limitMs,
      replay: Math.max(EXTENDED_TIMEOUT_FACTOR * limitMs, timeoutMs),
    };
    const trials = new Trials({
      places,
      secrets,
      run: (wire, mode) => this.#run({ wire, isShown: mode === 'replay', limitMs: limits[mode] }),
      showsFailure,
      isAccepted: (cause, place) => isAcceptedAt(accept, cause, place),
    });
    const ending = await (this.#replay === null
      ? this.#tryAll(places, trials)
      : this.#repeat(places, trials)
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
      places,
      trials: this.#trials,
      output: clean.output,
      runs: this.#runs,
      realMs: realMonotonicMs() - this.#startMs,
      ending,
      hasUnseenCommands: wire.hasUnseenCommands,
      hasTooManyWrites: recording.isFull,
    };
  }

  async #tryAll(places: Places, trials: Trials): Promise<SuiteResult['ending']> {
    this.#candidates = places.all.filter((place) => !isHarmless(place));
    const lowRisk = this.#candidates.filter(isLowRisk);
    const parts: (readonly [Place, Choice])[] = [];
    for (const place of this.#candidates) {
      if (place === lowRisk[0] && lowRisk.length > 2 && !this.#isLate)
        for (const [one, trial] of (await trials.tryTogether(lowRisk)) ?? []) this.#trials.set(one, trial);
      if (this.#trials.has(place)) continue;
      if (this.#isLate) return 'timeout';
      const trial = await trials.try(place, 'all', false);
      this.#note(place, trial, 'all');
      if (trial.result === 'unnoticed') parts.push(...trial.parts.map((part) => [place, part] as const));
      if (trial.result !== 'unnoticed' || !trial.mayHaveCancelled) continue;
      const oneWay = await trials.try(place, 'one-way', false);
      if (oneWay.result !== 'harmless' && oneWay.result !== 'not-reached')
        this.#note(place, oneWay, 'one-way');
    }
    // If the tests failed even with harmless retries, try that call site again with only one lost reply. Each
    // lost reply causes a reconnect, and the delay of many reconnects can be enough to fail a test.
    for (const [place, trial] of this.#trials) {
      if (trial.result !== 'other-cause' || !trial.mayPassWithFewer || this.#isLate) continue;
      const single = await trials.try(place, 'first', false);
      if ('repeat' in single) this.#note(place, single, 'first');
    }
    parts.unshift(...[...trials.batchedWithOthers].map((place) => [place, 'alone'] as const));
    // Runs that lose only some of the replies seldom find more, so they come after every call site has been
    // tried.
    for (const [place, part] of parts) {
      if ('repeat' in (this.#trials.get(place) as Trial)) continue;
      if (this.#isLate) return 'timeout';
      const trial = await trials.try(place, part, false);
      if ('repeat' in trial || trial.result === 'mixed-up') this.#note(place, trial, part);
    }
    if ([...this.#trials.values()].some(({ result }) => result === 'unconfirmed'))
      await this.#recheck(trials);
    return 'complete';
  }

  async #recheck(trials: Trials): Promise<void> {
    for (const finding of [...this.#findings]) {
      if (finding.fault !== 'lost-reply' || this.#isLate) continue;
      if (await trials.keepsFailing(finding.place, finding.choice, RECHECKS)) continue;
      this.#findings.splice(this.#findings.indexOf(finding), 1);
      this.#trials.set(finding.place, { result: 'unconfirmed' });
    }
  }

  async #repeat(places: Places, trials: Trials): Promise<SuiteResult['ending']> {
    const [, fault, id, choice = 'all'] = this.#replay as RegExpExecArray;
    const place = places.all.find((one) => one.id === id);
    if (place === undefined) return 'replay-without-place';
    if (fault !== 'lost-reply') return 'replay';
    this.#candidates = [place];
    this.#note(place, await trials.try(place, choice as Choice, true), choice as Choice);
    return 'replay';
  }

  #note(place: Place, trial: Trial, choice: Choice): void {
    this.#trials.set(place, trial);
    if (!('repeat' in trial)) return;
    const finding = {
      ...trial,
      fault: 'lost-reply',
      place,
      choice,
      replay: `lost-reply@${place.id}${choice === 'all' ? '' : `:${choice}`}`,
    } as const;
    (trial.result === 'finding' ? this.#findings : this.#accepted).push(finding);
  }

  #addGaps(gaps: readonly TtlGap[], places: Places, senders: Senders): void {
    const seen = new Set<Place>();
    for (const gap of gaps) {
      const { first, second } = gap;
      const [place, later] = [places.of(first), places.of(second)];
      if (place === undefined || later === undefined || seen.has(place)) continue;
      const [one = null, other = null] = [first, second].map(({ position }) => senders.of(position)?.test);
      // Do not report a write and its separate EXPIRE if they come from two lines of a test, which sets the
      // TTL later on purpose, or from one pipeline.
      if (
        (one !== null && other !== null && one !== other) ||
        senders.areTogether(first.position, second.position)
      )
        continue;
      seen.add(place);
      const replay = `app-crash@${place.id}`;
      if ((this.#plan.replay ?? replay) !== replay) continue;
      const isAccepted = isAcceptedAt(this.#plan.accept, 'partial-update', place);
      (isAccepted ? this.#accepted : this.#findings).push({ fault: 'app-crash', place, later, gap, replay });
    }
  }

  get #isLate(): boolean {
    return realMonotonicMs() - this.#startMs >= this.#plan.timeoutMs;
  }

  #run(run: CommandRun): Promise<RunOutcome> {
    const { progress } = this.#plan;
    const tried = `${this.#trials.size} of ${counted(this.#candidates.length, 'place')}`;
    progress.show(
      ++this.#runs,
      this.#runs === 1 ? 'recording' : `${tried}, ${counted(this.#findings.length, 'problem')}`,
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

function nothingToExplore({ inTests }: Places): RedisTestClusterError {
  return failure(
    inTests === 0
      ? "the command has written nothing to the launcher's nodes, so there is nothing to explore. Check that its tests use them, and not a mock or a server that they start."
      : 'only test files have written to Redis, so there is nothing to explore. The application must lie outside of folders such as test/.',
  );
}
