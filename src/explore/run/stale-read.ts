/** Keeps a write from the replicas until a read has missed it. */
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import { canMissWrite } from '../lagging-reads.js';
import type { TracedCommand, TriggeredFault } from '../trace.js';
import type { FaultTools } from './timed-faults.js';

export function startReplicationLag(
  { actions, recorder, active }: FaultTools,
  master: TestNode,
  { fault, tracedCommand: write }: TriggeredFault,
): void {
  const only = fault.replica === undefined ? undefined : actions.handle.nodes[fault.replica - 1];
  const resume = actions.pauseReplication(master, only && [only]);
  let timeouts = 0;
  // Whether a WAIT ends the lag. If only one replica lags, the first WAIT times out and the second succeeds.
  const endsAtWait = ({ connection, node, text }: TracedCommand): boolean => {
    if (only === undefined) return connection === write.connection;
    const [needed = 0, timeoutMs] = text.split(' ').slice(-2).map(Number);
    return node === write.node && needed >= master.replicas.length && (timeoutMs === 0 || ++timeouts > 1);
  };
  recorder.note(
    master,
    only ? `${actions.labelOf(only)} falls behind` : `the replicas of ${write.node} fall behind`,
  );
  active.add({
    affectsNodes: true,
    endsBefore: (other) => other.name.startsWith('WAIT') && endsAtWait(other),
    endsAfter: (read) => read.id !== null && read.name !== 'MULTI' && canMissWrite(read, write, fault),
    end: () => {
      resume();
      recorder.note(master, only ? `${actions.labelOf(only)} catches up` : 'the replicas catch up');
    },
  });
}
