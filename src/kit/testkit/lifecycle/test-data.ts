/**
 * Builds the functions that fill built-in nodes after the reset between tests, from a snapshot or from the
 * state saved for a rollback.
 */
import type { TestData } from '../../../api/between-tests-plan.js';
import type { ClusterSnapshot } from '../../../api/types/snapshot.js';
import { saveSettings } from '../../../server/node/lifecycle/saved-settings.js';
import type { Core } from '../core.js';
import { restoreBuiltIn, saveBuiltIn } from '../data/snapshot/built-in-data.js';
import { checkSnapshot } from '../data/snapshot/format.js';
import { Masters } from '../data/snapshot/masters.js';
import type { DisturbedParts } from './disturbances.js';

const ROLLBACK = "betweenTests: 'rollback'";

export function dataOfSnapshot({ nodes, pump }: Core, saved: ClusterSnapshot): TestData {
  checkSnapshot(saved);
  return () => restoreBuiltIn(new Masters('restore()', nodes), saved, pump, true);
}

/**
 * Saves the nodes' data and settings, and returns a function that restores them.
 * @throws RedisTestClusterError INVALID_ARGUMENT if a master is down.
 */
export function savePresentData({ nodes, members, pump, life }: DisturbedParts): TestData {
  pump.sync();
  const putBack = saveBuiltIn(new Masters(ROLLBACK, nodes), pump);
  for (const member of members.filter(({ isRunning }) => isRunning)) {
    const restore = saveSettings(member.process.node);
    life.savedSettings.set(member, () =>
      pump.input(() => member.process.deliver(() => restore(member.process.node))),
    );
  }
  return () => {
    for (const member of members) {
      life.savedSettings.get(member)?.();
      // Keyspace notifications are off during the restore, because to a subscriber the keys have been there
      // all along.
      member.process.node.keyspaceEvents.configure('');
    }
    putBack(new Masters(ROLLBACK, nodes));
    for (const { keyspaceEvents, config } of members.map(({ process }) => process.node))
      keyspaceEvents.configure(config.values['notify-keyspace-events']);
  };
}
