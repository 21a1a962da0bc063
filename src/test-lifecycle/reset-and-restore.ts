/** Implements the option `betweenTests` with a snapshot as its value. */
import type { BetweenTestsPlan } from '../api/between-tests-plan.js';
import type { ClusterSnapshot, Deployment } from '../index.js';
import type { HandleWithKit } from '../runners/running-test.js';
import { isBuiltIn } from './rollback.js';

export type Resettable = Pick<Deployment, 'betweenTests' | 'restore'> & HandleWithKit;

/** Resets the nodes and restores a snapshot. For built-in nodes of this process, it does both in one step. */
export async function resetAndRestore(
  handle: Resettable,
  plan: BetweenTestsPlan,
  saved: ClusterSnapshot,
): Promise<void> {
  if (isBuiltIn(handle)) {
    const { dataOfSnapshot } = await import('../kit/components/lifecycle/test-data.js');
    await handle.betweenTests({ ...plan, data: dataOfSnapshot(handle.kit, saved) });
    return await handle.kit.time.advance(0);
  }
  await handle.betweenTests(plan);
  await handle.restore(saved);
}
