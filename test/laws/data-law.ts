/** A planned change to a healthy deployment loses no key, whether it succeeds or is refused. */
import assert from 'node:assert/strict';
import { readKeys } from './data.js';

const PLANNED =
  /^(migrateSlot|move\..*|addNode|removeNode|reshard|rebalance|rollingReplace|changeAddress|failover)$/;

export function dataLaw(run) {
  const { handle } = run;
  const keys = async () => {
    const isHealthy =
      run.isResponsive &&
      handle.faults.length === 0 &&
      handle.nodes.every(({ process }) => process.isRunning && process.hasTrueClock) &&
      handle.problem('ok') === null;
    const content = isHealthy ? await readKeys(handle, run.keys) : null;
    return content && Object.keys(content);
  };
  return async (step, next) => {
    // A failover in the middle of a migration loses keys in Redis too.
    const disturbsMigration =
      !step.call?.startsWith('move.') && run.moves.some(({ isFinished }) => !isFinished);
    const before = PLANNED.test(step.call) && !disturbsMigration ? await keys() : null;
    const outcome = await next();
    const after = before && (await keys());
    if (after)
      assert.deepEqual(
        before.filter((key) => !after.includes(key)),
        [],
        `${step.call} lost keys`,
      );
    return outcome;
  };
}
