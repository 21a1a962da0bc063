/**
 * Finds the cause of a failed run. Diagnosis rules propose suspected causes. These are then tested by
 * experiments, which are reruns of the scenario with a suspected cause removed.
 */
import { type UndoneEffect, withMilderFaults } from '../experiment.js';
import { failureIdOf, hasSameFailure } from '../failure-id.js';
import type { FaultSchedule } from '../schedule.js';
import type { RunFailure, RunTrace } from '../trace.js';
import { commandGroupOf, evidenceOf, type SuspectedCause } from './evidence.js';
import { findSwappedAccesses } from './order-rules.js';
import { failsByReconnectAlone, reduceToReconnect } from './reconnect-only.js';
import { suspectedCauseBatches } from './suspected-causes.js';

export interface TestedCause extends SuspectedCause {
  /**
   * A sentence about the rerun that confirmed this cause: "The scenario passes if ...". Null if no rerun has
   * confirmed the cause.
   */
  readonly proof: string | null;
}

export interface Diagnosis {
  /** The failed run, which has at least one fault. */
  readonly run: RunTrace;
  /** The main cause, followed by others that also explain the failure. */
  readonly causes: readonly [TestedCause, ...TestedCause[]];
  /**
   * Set if this failure was hidden, because the original run failed earlier for a different cause.
   * `run.failure` then comes from a rerun with that earlier cause removed.
   */
  readonly isMasked?: true;
}

export type RunExperiment = (schedule: FaultSchedule, removals: readonly UndoneEffect[]) => Promise<RunTrace>;

/**
 * The result of rerunning a failed scenario with a suspected cause removed.
 * - `gone`: the scenario passed.
 * - `stays`: the scenario failed as before.
 * - `unclear`: the rerun could not remove the cause.
 * - `suffices`: the run has several causes, and this one alone is enough for the failure.
 * - A RunFailure: the scenario failed, but differently than before.
 */
type Outcome = Verdict | RunFailure;
type Verdict = 'gone' | 'stays' | 'unclear' | 'suffices';
/** For each suspected cause (by `SuspectedCause.key`), the result of the rerun that tested it. */
type Verdicts = ReadonlyMap<string, Verdict>;

interface Results {
  readonly verdicts: Verdicts;
  /**
   * The failures that the run's first failure has hidden: for each suspected cause (by `SuspectedCause.key`),
   * the error that appears once all other causes are removed.
   */
  readonly masked?: ReadonlyMap<string, RunFailure>;
}

export class Diagnoser {
  readonly #runExperiment: RunExperiment | null;
  /**
   * Caches the results of the reruns that test suspected causes. Failed runs share an entry if they have the
   * same failure and the same suspected causes.
   */
  readonly #known = new Map<string, Results>();

  /**
   * @param runExperiment reruns the scenario with a suspected cause removed. If it is null, as in a replay,
   * suspected causes stay untested.
   */
  constructor(runExperiment: RunExperiment | null) {
    this.#runExperiment = runExperiment;
  }

  /**
   * Finds the causes of a failure.
   * @param run a run that failed, with at least one fault.
   * @returns one diagnosis, or one for each cause that breaks the run on its own.
   */
  async diagnose(run: RunTrace): Promise<Diagnosis[]> {
    for (const proposals of suspectedCauseBatches(evidenceOf(run))) {
      const { verdicts, masked } = await this.#resultsOn(run, proposals);
      const [first, ...others] = bestOf(proposals, verdicts);
      if (first === undefined) continue;
      const apart = [first, ...others].filter(({ key }) => verdicts.get(key) === 'suffices');
      if (apart.length > 0)
        return [
          ...apart.map((one): Diagnosis => ({ run, causes: [one] })),
          ...proposals.flatMap((one) => maskedBy(run, one, masked?.get(one.key))),
        ];
      return [{ run, causes: [first, ...others] }];
    }
    throw new Error('the last proposal has no experiment, so it always stands');
  }

  async #resultsOn(run: RunTrace, proposals: readonly SuspectedCause[]): Promise<Results> {
    if (this.#runExperiment === null) return { verdicts: new Map() };
    // The cache key includes how the rerun removes each suspected cause, because that can depend on the
    // fault.
    const keys = proposals.map(({ key, subject, experiment, lastResort }) => {
      const removal = (experiment ?? lastResort)?.removals[0];
      // The cache key includes the blamed command, because the result of a rerun holds only for that command.
      // `key` and the failure id are not always enough to identify the command.
      return `${key} ${commandGroupOf(subject)} ${removal?.kind === 'fault' ? `milder ${removal.milder?.kind}` : removal?.kind}`;
    });
    const anyFault = [failureIdOf(run.failure as RunFailure), ...keys].join();
    // If reruns confirm a cause, their result is reused for runs with any faults. Otherwise it is reused only
    // for runs with the same kinds of fault, because a different fault can add a second cause.
    const theseFaults = [anyFault, ...run.triggered.map(({ fault }) => fault.kind)].join();
    const results =
      this.#known.get(anyFault) ??
      this.#known.get(theseFaults) ??
      (await testWithControl(run, proposals, this.#runExperiment));
    const { verdicts } = results;
    const isProven = verdicts.size > 0 && [...verdicts.values()].every(isProof);
    this.#known.set(isProven ? anyFault : theseFaults, results);
    return results;
  }
}

function maskedBy(run: RunTrace, one: SuspectedCause, failure: RunFailure | undefined): Diagnosis[] {
  if (failure === undefined) return [];
  const detail = 'an accepted failure ends this run; the error below comes when its cause is removed';
  const cause = { ...one, detail, proof: proofOf(one, 'suffices') };
  return [{ run: { ...run, failure }, causes: [cause], isMasked: true }];
}

type Trial = (without: readonly SuspectedCause[]) => Promise<Outcome>;

function trialsOf(failed: RunTrace, runExperiment: RunExperiment): Trial {
  const verdictWithout = async (removals: readonly UndoneEffect[]): Promise<Outcome> => {
    const schedule = withMilderFaults(failed.schedule, removals);
    // No rerun is needed if no fault is left, because the scenario has already passed without faults.
    if (schedule.faults.length === 0) return 'gone';
    const run = await runExperiment(schedule, removals);
    if (!wentAsPlanned(run, schedule, failed)) return 'unclear';
    if (run.failure === null) return 'gone';
    return hasSameFailure(run, failed) ? 'stays' : run.failure;
  };
  let controlRun: Promise<RunTrace> | undefined;
  return async (without) => {
    const verdict = await verdictWithout(without.flatMap(({ experiment }) => experiment?.removals ?? []));
    const crossCheck = without.length === 1 ? without[0]?.experiment?.crossCheck : undefined;
    if (verdict === 'gone' && crossCheck !== undefined && (await verdictWithout(crossCheck)) === 'stays')
      return 'stays';
    const control = without[0]?.experiment?.control;
    if (verdict !== 'gone' || control === undefined) return verdict;
    controlRun ??= runExperiment(failed.schedule, control);
    const run = await controlRun;
    const isAlike = hasSameFailure(run, failed) && run.triggered.length > 0;
    return isAlike && findSwappedAccesses(evidenceOf(run)).length === 0 ? 'stays' : 'gone';
  };
}

function wentAsPlanned(run: RunTrace, { faults }: FaultSchedule, failed: RunTrace): boolean {
  // A rerun may have failed only because a client was not connected at its start, and then shows nothing. A
  // rerun that passed still counts, because cluster clients normally connect to a node on demand.
  const mayFailForClient = run.failure !== null && run.lacksClients && !failed.lacksClients;
  return (
    run.hasRemoved && run.obstacle === null && !mayFailForClient && run.triggered.length >= faults.length
  );
}

/**
 * Tests the proposed causes. If none is proved, a control run checks whether a mere reconnect causes the same
 * failure, which refutes them all.
 */
async function testWithControl(
  failed: RunTrace,
  proposals: readonly SuspectedCause[],
  runExperiment: RunExperiment,
): Promise<Results> {
  const trial = trialsOf(failed, runExperiment);
  const results = await withLastResorts(proposals, await test(proposals, trial), trial);
  const [best] = bestOf(proposals, results.verdicts);
  if (best === undefined || best.cause === 'unknown' || [...results.verdicts.values()].some(isProof))
    return results;
  // A program without retries would fail in the control run too, at `explore:stop`, which the trace lacks.
  if (best.cause === 'connection-error' && failed.failure?.hasExitedEarly) return results;
  const removals = reduceToReconnect(evidenceOf(failed));
  if (removals === undefined) return results;
  const schedule = withMilderFaults(failed.schedule, removals);
  const control = await runExperiment(schedule, removals);
  const refutes =
    wentAsPlanned(control, schedule, failed) &&
    hasSameFailure(control, failed) &&
    failsByReconnectAlone(control);
  return refutes ? { verdicts: new Map(proposals.map(({ key }) => [key, 'stays'])) } : results;
}

/**
 * Tests the most likely cause with its imprecise fallback rerun (`lastResort`), if the cause is still
 * untested. If a different cause then becomes the most likely, that cause is tested in the same way.
 */
async function withLastResorts(
  proposals: readonly SuspectedCause[],
  results: Results,
  trial: Trial,
): Promise<Results> {
  const verdicts = new Map(results.verdicts);
  for (;;) {
    const [best] = bestOf(proposals, verdicts);
    if (best?.lastResort === undefined || verdicts.has(best.key)) return { ...results, verdicts };
    verdicts.set(best.key, verdictOf(await trial([{ ...best, experiment: best.lastResort }])));
  }
}

function verdictOf(outcome: Outcome): Verdict {
  return typeof outcome === 'string' ? outcome : 'unclear';
}

async function test(proposals: readonly SuspectedCause[], trial: Trial): Promise<Results> {
  const verdictOn = async (one: SuspectedCause): Promise<Verdict> => verdictOf(await trial([one]));
  const verdicts = new Map<string, Verdict>();
  const testable = proposals.filter(({ experiment }) => experiment !== undefined);
  const ofData = testable.filter((one) => !isAboutOrder(one));
  for (const one of ofData) {
    verdicts.set(one.key, await verdictOn(one));
    if (verdicts.get(one.key) === 'gone') return { verdicts };
  }
  for (const one of testable.filter(isAboutOrder)) verdicts.set(one.key, await verdictOn(one));
  // If removing one cause at a time has not helped, remove them all, because several can break the same
  // assertion.
  if (ofData.length < 2 || [...verdicts.values()].includes('gone') || (await trial(ofData)) !== 'gone')
    return { verdicts };
  const masked = new Map<string, RunFailure>();
  for (const one of ofData) {
    const alone = await trial(ofData.filter((other) => other !== one));
    if (alone === 'stays') verdicts.set(one.key, 'suffices');
    else if (typeof alone !== 'string') masked.set(one.key, alone);
  }
  return { verdicts, masked };
}

/**
 * Whether the cause is a race. A rerun that passes without the race is weak evidence, because any change in
 * the order of commands can also hide an unrelated bug.
 */
function isAboutOrder({ cause }: SuspectedCause): boolean {
  return cause === 'race';
}

function isProof(verdict: Verdict | undefined): boolean {
  return verdict === 'gone' || verdict === 'suffices';
}

/** Ranks a proposed cause by its evidence. Lower is better, and Infinity means that it is not the cause. */
function rankOf(one: SuspectedCause, verdict: Verdict | undefined): number {
  if (isProof(verdict)) return !isAboutOrder(one) ? 0 : one.weight === 'needs proof' ? 2 : 1;
  if (verdict === 'stays' || one.weight === 'needs proof') return Number.POSITIVE_INFINITY;
  if (verdict === 'unclear' && !one.isEvident) return Number.POSITIVE_INFINITY;
  if (one.weight === 'weak') return 4;
  return verdict === 'unclear' ? 3 : 1;
}

function bestOf(proposals: readonly SuspectedCause[], verdicts: Verdicts): TestedCause[] {
  const ranks = proposals.map((one) => rankOf(one, verdicts.get(one.key)));
  const best = Math.min(...ranks);
  const first = proposals.filter((_, index) => ranks[index] === best && Number.isFinite(best));
  // Also list the suspected causes that no rerun can test. Confirming one cause does not rule them out.
  const beside = proposals.filter(
    (one) => one.experiment === undefined && !verdicts.has(one.key) && !one.weight && !first.includes(one),
  );
  return [...first, ...beside].map((one) => ({ ...one, proof: proofOf(one, verdicts.get(one.key)) }));
}

function proofOf({ experiment, lastResort }: SuspectedCause, verdict: Verdict | undefined): string | null {
  if (!isProof(verdict)) return null;
  const others = verdict === 'suffices' ? ', once the other differences of this run are removed' : '';
  return `The scenario passes if ${(experiment ?? lastResort)?.condition}${others}.`;
}
