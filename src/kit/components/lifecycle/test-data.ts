/**
 * Builds the functions that fill built-in nodes after the reset between tests, from a snapshot or from the
 * state saved for a rollback.
 */
import type { TestDataLoader } from '../../../api/between-tests-plan.js';
import type { ClusterSnapshot } from '../../../api/types/snapshot.js';
import { saveSettings } from '../../../server/node/lifecycle/saved-settings.js';
import { restoreBuiltIn, saveForRollback } from '../data/snapshot/built-in-data.js';
import { checkSnapshot } from '../data/snapshot/format.js';
import { DataMasters } from '../data/snapshot/masters.js';
import type { DeploymentState } from '../deployment-state.js';
import type { DisturbancesKit } from './disturbances.js';

const ROLLBACK = "betweenTests: 'rollback'";

export function dataOfSnapshot(
  { nodes, clockController }: DeploymentState,
  saved: ClusterSnapshot,
): TestDataLoader {
  checkSnapshot(saved);
  return () => restoreBuiltIn(new DataMasters('restore()', nodes), saved, clockController, true);
}

/**
 * Saves the nodes' data and settings, and returns a function that restores them.
 * @throws RedisTestClusterError INVALID_ARGUMENT if a master is down.
 */
export function saveCurrentData({
  nodes,
  members,
  clockController,
  lifecycle,
}: DisturbancesKit): TestDataLoader {
  clockController.sync();
  const putBack = saveForRollback(new DataMasters(ROLLBACK, nodes), clockController);
  for (const member of members.filter(({ isRunning }) => isRunning)) {
    const restore = saveSettings(member.process.node);
    lifecycle.savedSettings.set(member, () =>
      clockController.input(() => member.process.deliver(() => restore(member.process.node))),
    );
  }
  return () => {
    for (const member of members) {
      lifecycle.savedSettings.get(member)?.();
      // Keyspace notifications are off during the restore, because to a subscriber the keys have been there
      // all along.
      member.process.node.keyspaceEvents.configure('');
    }
    putBack(new DataMasters(ROLLBACK, nodes));
    for (const { keyspaceEvents, config } of members.map(({ process }) => process.node))
      keyspaceEvents.configure(config.values['notify-keyspace-events']);
  };
}
