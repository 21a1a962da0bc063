/** What built-in nodes get after the reset between two tests: a snapshot, or all that the application's start has left. */
import type { TestData } from '../../../api/between-tests-plan.js';
import type { ClusterSnapshot } from '../../../api/types/snapshot.js';
import { saveSettings } from '../../../server/node/lifecycle/saved-settings.js';
import type { Node } from '../../../server/node/node.js';
import type { Core } from '../core.js';
import { putBackBuiltIn, restoreBuiltIn, snapshotBuiltIn } from '../data/snapshot/built-in-data.js';
import { checkSnapshot } from '../data/snapshot/format.js';
import { Masters } from '../data/snapshot/masters.js';
import type { TestNode } from '../nodes/test-node.js';

const ROLLBACK = "betweenTests: 'rollback'";

export function dataOfSnapshot({ nodes, pump }: Core, saved: ClusterSnapshot): TestData {
  checkSnapshot(saved);
  return () => restoreBuiltIn(new Masters('restore()', nodes), saved, pump);
}

/** @throws RedisTestClusterError INVALID_ARGUMENT if a master is down. */
export function savePresentData({ nodes, members, pump }: Core): TestData {
  pump.sync();
  const saved = snapshotBuiltIn(new Masters(ROLLBACK, nodes));
  const running = members.filter(({ isRunning }) => isRunning);
  const settings = new Map(running.map((member) => [member, saveSettings(member.process.node)]));
  const onEach = (run: (node: Node, member: TestNode) => void): void => {
    for (const member of members) member.process.deliver(() => run(member.process.node, member));
  };
  return () => {
    onEach((node, member) => {
      settings.get(member)?.(node);
      // To a subscriber, these keys have been there all along.
      node.keyspaceEvents.configure('');
    });
    putBackBuiltIn(new Masters(ROLLBACK, nodes), saved, pump);
    onEach(({ keyspaceEvents, config }) => keyspaceEvents.configure(config.values['notify-keyspace-events']));
  };
}
