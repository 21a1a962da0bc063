/** A snapshot as the value of `betweenTests`. */
import type { BetweenTestsPlan } from '../api/between-tests-plan.js';
import type { ClusterSnapshot, Deployment } from '../index.js';
import type { WithCalls } from '../runners/running-test.js';
import { isBuiltIn } from './rollback.js';

export type Resettable = Pick<Deployment, 'betweenTests' | 'restore'> & WithCalls;

/** Only built-in nodes of this process can be reset and restored in one step. */
export async function resetAndRestore(
  handle: Resettable,
  plan: BetweenTestsPlan,
  saved: ClusterSnapshot,
): Promise<void> {
  if (isBuiltIn(handle)) {
    const { dataOfSnapshot } = await import('../kit/testkit/lifecycle/test-data.js');
    await handle.betweenTests({ ...plan, data: dataOfSnapshot(handle.parts, saved) });
    return await handle.parts.time.advance(0);
  }
  await handle.betweenTests(plan);
  await handle.restore(saved);
}
