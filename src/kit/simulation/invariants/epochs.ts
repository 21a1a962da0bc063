/** Checks invariant S5: epochs never go back, and no config epoch is ahead of the current one. */
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { type Invariant, type LoggedEvent, type MonitoredCluster, requireClusterState } from './invariant.js';

interface EpochsSeen {
  /** The node's id at that time. A node that loses its nodes.conf starts over with a new id. */
  readonly id: string;
  readonly life: number;
  readonly currentEpoch: number;
  readonly lastVoteEpoch: number;
}

export class EpochInvariants implements Invariant {
  readonly #monitored: MonitoredCluster;
  readonly #seen = new Map<TestNode, EpochsSeen>();
  readonly #lives = new Map<TestNode, number>();

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
  }

  /** Checks the epochs of each bus message, because every epoch change shows in the node's next message. */
  onMessage(sender: TestNode, { configEpoch, currentEpoch }: BusMessage): void {
    if (configEpoch > currentEpoch)
      this.#monitored.report(
        'S5',
        `${sender.name} sends config epoch ${configEpoch} in epoch ${currentEpoch}`,
      );
    if (sender.isRunning) this.#neverGoBack(sender);
  }

  onEvent(node: TestNode, event: LoggedEvent): void {
    if (event.kind === 'started') this.#lives.set(node, (this.#lives.get(node) ?? 0) + 1);
  }

  onEventDone(node: TestNode): void {
    if (node.isRunning) this.#neverGoBack(node);
  }

  #neverGoBack(node: TestNode): void {
    const { report } = this.#monitored;
    const { currentEpoch, lastVoteEpoch, myself } = requireClusterState(node);
    const life = this.#lives.get(node) ?? 0;
    const seen = this.#seen.get(node);
    const before = seen?.id === myself.id ? seen : undefined;
    if (myself.isMaster && myself.configEpoch > currentEpoch)
      report('S5', `${node.name} has config epoch ${myself.configEpoch} in epoch ${currentEpoch}`);
    const isSame =
      before?.currentEpoch === currentEpoch && before.lastVoteEpoch === lastVoteEpoch && before.life === life;
    if (isSame) return;
    // The current epoch may go back across a restart, if it was not saved. The epoch of the last vote never
    // may.
    if (before?.life === life && currentEpoch < before.currentEpoch)
      report('S5', `the epoch of ${node.name} went from ${before.currentEpoch} to ${currentEpoch}`);
    if (before !== undefined && lastVoteEpoch < before.lastVoteEpoch)
      report('S5', `the last vote of ${node.name} went from ${before.lastVoteEpoch} to ${lastVoteEpoch}`);
    this.#seen.set(node, { id: myself.id, life, currentEpoch, lastVoteEpoch });
  }
}
