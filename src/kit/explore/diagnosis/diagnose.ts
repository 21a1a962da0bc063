/** Names the cause of a failed run. The rules only propose causes, and experiments decide among them. */
import { type Removal, withMilderFaults } from '../experiment.js';
import { failsAlike, failureIdOf } from '../failure-id.js';
import type { Schedule } from '../schedule.js';
import type { Run, RunFailure } from '../trace.js';
import { bareReconnect, isUnexplained } from './bare-reconnect.js';
import { commandGroupOf, type Difference, evidenceOf } from './evidence.js';
import { inversionsOf } from './order-rules.js';
import { proposalsOf } from './proposals.js';

export interface Cause extends Difference {
  /** What an experiment has shown, in a sentence. Null: there was none, or it decided nothing. */
  readonly proof: string | null;
}

export interface Diagnosis {
  /** The failed run, which has at least one fault. */
  readonly run: Run;
  /** The main cause, followed by others that also explain the failure. */
  readonly causes: readonly [Cause, ...Cause[]];
  /** The proposed causes that experiments ruled out: the run still failed without each of them. */
  readonly refuted: readonly Difference[];
  /**
   * Set if another cause ends the run first. `run.failure` then comes from an experiment without that cause.
   */
  readonly isMasked?: true;
}

export type RunExperiment = (schedule: Schedule, removals: readonly Removal[]) => Promise<Run>;

/**
 * What happens to the failure when an experiment removes a difference. `unclear`: the difference could not be
 * removed. `suffices`: the failure needs only one of several differences, and this is one of them. A
 * RunFailure: the run failed in this other way.
 */
type Outcome = Verdict | RunFailure;
type Verdict = 'gone' | 'stays' | 'unclear' | 'suffices';
/** The verdict of each experiment, by `Difference.key`. */
type Verdicts = ReadonlyMap<string, Verdict>;

interface Results {
  readonly verdicts: Verdicts;
  /**
   * The failures that the run's first failure has hidden: for each suspected cause (by `Difference.key`), the
   * error that appears once all other causes are removed.
   */
  readonly masked?: ReadonlyMap<string, RunFailure>;
}

export class Diagnoser {
  readonly #runExperiment: RunExperiment | null;
  /** A cache of experiment results, shared by runs with the same failure and the same suspected causes. */
  readonly #known = new Map<string, Results>();

  /** @param runExperiment runs one experiment. If null, proposed causes stay untested, as in a replay. */
  constructor(runExperiment: RunExperiment | null) {
    this.#runExperiment = runExperiment;
  }

  /**
   * Finds the causes of a failure.
   * @param run a run that failed, with at least one fault.
   * @returns one diagnosis, or one for each cause that breaks the run on its own.
   */
  async diagnose(run: Run): Promise<Diagnosis[]> {
    const refuted: Difference[] = [];
    for (const proposals of proposalsOf(evidenceOf(run))) {
      const { verdicts, masked } = await this.#resultsOn(run, proposals);
      refuted.push(...proposals.filter(({ key }) => verdicts.get(key) === 'stays'));
      const [first, ...others] = bestOf(proposals, verdicts);
      if (first === undefined) continue;
      const apart = [first, ...others].filter(({ key }) => verdicts.get(key) === 'suffices');
      if (apart.length > 0)
        return [
          ...apart.map((one): Diagnosis => ({ run, causes: [one], refuted })),
          ...proposals.flatMap((one) => maskedBy(run, one, masked?.get(one.key))),
        ];
      return [{ run, causes: [first, ...others], refuted }];
    }
    throw new Error('the last proposal has no experiment, so it always stands');
  }

  async #resultsOn(run: Run, proposals: readonly Difference[]): Promise<Results> {
    if (this.#runExperiment === null) return { verdicts: new Map() };
    // The cache key includes the kind of experiment, which can vary with the fault for the same difference.
    const keys = proposals.map(({ key, subject, experiment, lastResort }) => {
      const removal = (experiment ?? lastResort)?.removals[0];
      // The cache key includes the blamed command, because an experiment's result holds only for that
      // command. Neither `key` nor the failure id always identifies it.
      return `${key} ${commandGroupOf(subject)} ${removal?.kind === 'fault' ? `milder ${removal.milder?.kind}` : removal?.kind}`;
    });
    const anyFault = [failureIdOf(run.failure as RunFailure), ...keys].join();
    // If experiments prove a cause, that result is reused for runs with any faults. If they refute it, the
    // result is reused only for the same kinds of fault, because another fault can add a second cause.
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

function maskedBy(run: Run, one: Difference, failure: RunFailure | undefined): Diagnosis[] {
  if (failure === undefined) return [];
  const detail = 'an accepted failure ends this run; the error below comes when its cause is removed';
  const cause = { ...one, detail, proof: proofOf(one, 'suffices') };
  return [{ run: { ...run, failure }, causes: [cause], refuted: [], isMasked: true }];
}

type Trial = (without: readonly Difference[]) => Promise<Outcome>;

function trialsOf(failed: Run, runExperiment: RunExperiment): Trial {
  const verdictWithout = async (removals: readonly Removal[]): Promise<Outcome> => {
    const schedule = withMilderFaults(failed.schedule, removals);
    // With no fault left, the experiment equals the run without faults, which has passed.
    if (schedule.faults.length === 0) return 'gone';
    const run = await runExperiment(schedule, removals);
    if (!wentAsPlanned(run, schedule, failed)) return 'unclear';
    if (run.failure === null) return 'gone';
    return failsAlike(run, failed) ? 'stays' : run.failure;
  };
  let controlRun: Promise<Run> | undefined;
  return async (without) => {
    const verdict = await verdictWithout(without.flatMap(({ experiment }) => experiment?.removals ?? []));
    const crossCheck = without.length === 1 ? without[0]?.experiment?.crossCheck : undefined;
    if (verdict === 'gone' && crossCheck !== undefined && (await verdictWithout(crossCheck)) === 'stays')
      return 'stays';
    const control = without[0]?.experiment?.control;
    if (verdict !== 'gone' || control === undefined) return verdict;
    controlRun ??= runExperiment(failed.schedule, control);
    const run = await controlRun;
    const isAlike = failsAlike(run, failed) && run.triggered.length > 0;
    return isAlike && inversionsOf(evidenceOf(run)).length === 0 ? 'stays' : 'gone';
  };
}

function wentAsPlanned(run: Run, { faults }: Schedule, failed: Run): boolean {
  // A client that was not connected at the start invalidates the experiment only if the experiment failed,
  // because cluster clients normally connect to a node on demand.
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
  failed: Run,
  proposals: readonly Difference[],
  runExperiment: RunExperiment,
): Promise<Results> {
  const trial = trialsOf(failed, runExperiment);
  const results = await withLastResorts(proposals, await test(proposals, trial), trial);
  const [best] = bestOf(proposals, results.verdicts);
  if (best === undefined || best.cause === 'unknown' || [...results.verdicts.values()].some(isProof))
    return results;
  const removals = bareReconnect(evidenceOf(failed));
  if (removals === undefined) return results;
  const schedule = withMilderFaults(failed.schedule, removals);
  const control = await runExperiment(schedule, removals);
  const refutes =
    wentAsPlanned(control, schedule, failed) && failsAlike(control, failed) && isUnexplained(control);
  return refutes ? { verdicts: new Map(proposals.map(({ key }) => [key, 'stays'])) } : results;
}

/**
 * Tests the most likely cause with its fallback experiment (`lastResort`), and repeats that if the result
 * makes another cause the most likely one.
 */
async function withLastResorts(
  proposals: readonly Difference[],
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

async function test(proposals: readonly Difference[], trial: Trial): Promise<Results> {
  const verdictOn = async (one: Difference): Promise<Verdict> => verdictOf(await trial([one]));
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
 * Whether the cause is a race. Its proof counts for less, because any change of order can hide another bug.
 */
function isAboutOrder({ cause }: Difference): boolean {
  return cause === 'race';
}

function isProof(verdict: Verdict | undefined): boolean {
  return verdict === 'gone' || verdict === 'suffices';
}

/** Ranks a proposed cause by its evidence. Lower is better, and Infinity means that it is not the cause. */
function rankOf(one: Difference, verdict: Verdict | undefined): number {
  if (isProof(verdict)) return !isAboutOrder(one) ? 0 : one.weight === 'needs proof' ? 2 : 1;
  if (verdict === 'stays' || one.weight === 'needs proof') return Number.POSITIVE_INFINITY;
  if (verdict === 'unclear' && !one.isEvident) return Number.POSITIVE_INFINITY;
  if (one.weight === 'weak') return 4;
  return verdict === 'unclear' ? 3 : 1;
}

function bestOf(proposals: readonly Difference[], verdicts: Verdicts): Cause[] {
  const ranks = proposals.map((one) => rankOf(one, verdicts.get(one.key)));
  const best = Math.min(...ranks);
  const first = proposals.filter((_, index) => ranks[index] === best && Number.isFinite(best));
  // Also list the causes that have no experiment, because proving one cause does not rule them out.
  const beside = proposals.filter(
    (one) => one.experiment === undefined && !verdicts.has(one.key) && !one.weight && !first.includes(one),
  );
  return [...first, ...beside].map((one) => ({ ...one, proof: proofOf(one, verdicts.get(one.key)) }));
}

function proofOf({ experiment, lastResort }: Difference, verdict: Verdict | undefined): string | null {
  if (!isProof(verdict)) return null;
  const others = verdict === 'suffices' ? ', once the other differences of this run are removed' : '';
  return `The scenario passes if ${(experiment ?? lastResort)?.condition}${others}.`;
}
