/** checkDeterminism(): the same seed gives the same run, event for event. */
import { withCallSiteAsync } from '../../base/call-site.js';
import { simulateSeed, type Workload } from './simulate.js';
import { SimulationFailure } from './simulation-failure.js';
import {
  planSimulations,
  type SimulateOptions,
  type SimulationPlan,
  type SimulationRun,
} from './simulation-options.js';

/** The number of context lines that the error shows before the first difference between two runs. */
const SHOWN_BEFORE = 5;

/**
 * Runs each seed twice and compares the records: events with their virtual times, faults, commands and the final slot owners.
 * A workload passes if it depends only on `sim.random` and virtual time.
 * @throws SimulationFailure with the invariant `determinism` and the first difference; anything that simulate() throws.
 * @example
 * await checkDeterminism({ seeds: [7], masters: 3, replicas: 1 });
 */
export function checkDeterminism(
  options: SimulateOptions = {},
  workload?: Workload,
): Promise<SimulationRun[]> {
  return withCallSiteAsync('checkDeterminism()', checkDeterminism, async () => {
    const runs: SimulationRun[] = [];
    for (const plan of planSimulations(options, workload !== undefined)) {
      const first = await simulateSeed(plan, workload);
      const second = await simulateSeed(plan, workload);
      compare(plan, first.record, second.record);
      runs.push(first.run);
      options.onRun?.(first.run);
    }
    return runs;
  });
}

function compare(plan: SimulationPlan, first: readonly string[], second: readonly string[]): void {
  const length = Math.max(first.length, second.length);
  for (let index = 0; index < length; index++) {
    if (first[index] === second[index]) continue;
    const before = first.slice(Math.max(0, index - SHOWN_BEFORE), index).join('\n');
    const story = `both runs have\n${before}\nthen the first run has\n${first[index] ?? 'ended'}\nand the second\n${second[index] ?? 'ended'}`;
    const text = `two runs first differ at line ${index + 1} of their records`;
    throw new SimulationFailure(plan, [{ invariant: 'determinism', atMs: 0, text }], story);
  }
}
