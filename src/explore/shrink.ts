/** Turns a failed run into a minimal, repeatable one. */
import type { Diagnosis } from './diagnosis/diagnose.js';
import { evidenceOf } from './diagnosis/evidence.js';
import { likelyCausesOf } from './diagnosis/suspected-causes.js';
import { failureIdOf, hasSameFailure } from './failure-id.js';
import { type FaultSchedule, type PlannedFault, toReplayString } from './schedule.js';
import { isTracedCommand, type RunFailure, type RunTrace } from './trace.js';

type Rerun = (schedule: FaultSchedule) => Promise<RunTrace>;

/** Removes faults for as long as the scenario still fails in the same way. */
export async function shrink(run: RunTrace, rerun: Rerun): Promise<RunTrace> {
  for (const faults of smallerThan(run.schedule.faults)) {
    const smaller = await rerun({ ...run.schedule, faults });
    if (hasSameFailure(smaller, run) && smaller.triggered.length > 0) return await shrink(smaller, rerun);
  }
  return run;
}

/**
 * Shrinks a `lost-write` with a delayed crash until it loses as few writes as the failure needs, so that the
 * finding names the write that matters.
 * @param known a cache of results, because the search starts such a crash at each write.
 */
export async function shrinkLostWrites(
  run: RunTrace,
  rerun: Rerun,
  known: Map<string, RunTrace>,
): Promise<RunTrace> {
  const lag = run.triggered.at(-1);
  if (lag?.fault.stage !== 'later') return run;
  const key = `${failureIdOf(run.failure as RunFailure)} ${toReplayString(run.schedule)}`;
  const { kind, at } = lag.fault;
  const next = lag.overtakers.find(({ wrote, node }) => wrote && node === lag.tracedCommand.node)?.id;
  const milder: PlannedFault[] = [...(next == null ? [] : [{ ...lag.fault, at: next }]), { kind, at }];
  let fewest = known.get(key);
  for (const fault of milder) {
    if (fewest !== undefined) break;
    const faults = [...run.schedule.faults.slice(0, -1), fault];
    const other = await rerun({ ...run.schedule, faults });
    if (hasSameFailure(other, run) && other.triggered.length === faults.length)
      fewest = await shrinkLostWrites(other, rerun, known);
  }
  known.set(key, fewest ?? run);
  return fewest ?? run;
}

function* smallerThan(faults: readonly PlannedFault[]): Generator<readonly PlannedFault[]> {
  // Always keep the last fault. The schedule without its last fault has passed, or it would not have been
  // extended.
  for (let index = 0; index < faults.length - 1; index++) {
    const before = faults.slice(0, index);
    const after = faults.slice(index + 1);
    yield [...before, ...after];
    // A fault targets the nth occurrence of a command. The removed fault may have caused a retry, which
    // counted as an occurrence. So also try the later faults at occurrence n - 1.
    if (after.some(({ at }) => at.nth > 1))
      yield [
        ...before,
        ...after.map((fault) => ({ ...fault, at: { ...fault.at, nth: Math.max(1, fault.at.nth - 1) } })),
      ];
  }
}

/**
 * Returns the run's schedule with a shorter `known` list, which keeps the replay string short. Only the
 * command hashes (signatures) that are needed to find the faults' targets remain.
 */
export function minimalSchedule({ schedule, triggered, entries }: RunTrace): FaultSchedule {
  const known = new Set(schedule.faults.map(({ at }) => at.signature));
  for (const { fault } of triggered) {
    // A fault can name its target by a general hash, such as that of any GET. Also keep the specific hashes
    // of the commands that match the general one. Without them, a replay would count those commands as
    // occurrences of the target, and hit the wrong command.
    for (const entry of entries)
      if (isTracedCommand(entry) && entry.id !== null && entry.signatures.includes(fault.at.signature))
        known.add(entry.id.signature);
  }
  return { ...schedule, known: [...known] };
}

/** Whether the replay of a finding fails again, with the same error or the same cause. */
export async function failsAgainOnReplay(
  { run, causes: [found] }: Diagnosis,
  rerun: Rerun,
): Promise<boolean> {
  const again = await rerun(minimalSchedule(run));
  if (again.failure === null || again.triggered.length !== run.triggered.length) return false;
  return (
    hasSameFailure(again, run) || likelyCausesOf(evidenceOf(again)).some(({ cause }) => cause === found.cause)
  );
}
