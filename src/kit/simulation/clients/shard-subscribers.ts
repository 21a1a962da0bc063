/**
 * Subscribers of shard channels. They check invariant S22: a node unsubscribes them when the slot gets
 * another owner.
 */
import { slotForKey } from '../../../../fixtures/keys.js';
import { since } from '../../../server/releases/since.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { SimulationContext } from '../context.js';
import { type Invariant, requireClusterState } from '../invariants/invariant.js';
import type { WireConnection } from './wire-connection.js';

const hasShardChannels = since('7.0');
const MAX_SUBSCRIBERS = 4;

export class ShardSubscribers implements Invariant {
  readonly #run: SimulationContext;
  /**
   * The subscriber of each channel, with the owner of the channel's slot in the node's view at the time of
   * the subscription.
   */
  readonly #subscribers = new Map<string, { connection: WireConnection; ownerId: string | undefined }>();

  constructor(run: SimulationContext) {
    this.#run = run;
  }

  subscribe(channel: string): void {
    if (this.#subscribers.size >= MAX_SUBSCRIBERS) return;
    const { router, report } = this.#run;
    router.start({
      commands: [['SSUBSCRIBE', channel]],
      keys: [channel],
      onResponse: ({ node, connection }) => {
        if (!hasShardChannels(node.version)) return;
        router.reserve(connection);
        this.#subscribers.set(channel, { connection, ownerId: ownerOf(node, channel) });
        connection.onPush = ([kind, name]) => {
          if (kind !== 'sunsubscribe' || name !== channel) return;
          this.#subscribers.delete(channel);
          if (connection.session.subscriptions?.shardChannels.has(channel) === true)
            report('S22', `${node.name} still has a subscriber of ${channel} that it has unsubscribed`);
        };
      },
    });
  }

  onEventDone(node: TestNode): void {
    for (const [channel, { connection, ownerId }] of this.#subscribers) {
      if (connection.node !== node) continue;
      if (!connection.isOpen || !node.isRunning) this.#subscribers.delete(channel);
      else if (node.state === 'running' && ownerOf(node, channel) !== ownerId)
        this.#run.report('S22', `${node.name} did not unsubscribe ${channel} when its slot moved`);
    }
  }
}

function ownerOf(node: TestNode, channel: string): string | undefined {
  return requireClusterState(node).slots.ownerOf(slotForKey(channel))?.id;
}
