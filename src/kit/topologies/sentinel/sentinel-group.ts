/** The handle that startSentinel() returns. The methods that it shares with a cluster are in ../deployment.ts. */
import { checkCalls } from '../../../api/check-calls.js';
import type { FailoverResultOf } from '../../../api/types/topology.js';
import type { Foundation } from '../../testkit/core.js';
import type { Partition } from '../../testkit/faults/link-faults.js';
import type { Kit } from '../../testkit/kit.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { SentinelFailoverOptions } from '../../testkit/types.js';
import { Deployment, type Services } from '../deployment.js';
import { answerLastCommands } from '../last-commands.js';
import type { GroupShape } from './sentinel-config.js';
import { sentinelConnector } from './sentinel-connector.js';
import { failOver } from './sentinel-failover.js';
import type { SentinelNode } from './sentinel-node.js';
import { SentinelTopology } from './sentinel-topology.js';

/**
 * A primary, its replicas and the Sentinels that monitor them. It inherits the methods for time, faults, clients, events and data
 * from Deployment. `nodes` lists only the data nodes.
 *
 * @example
 * await using group = await startSentinel();
 * const redis = new Redis({ name: group.name, sentinels: group.sentinels });
 * await group.primary.kill();
 * await group.waitFor('ok');
 */
export class SentinelGroup extends Deployment {
  static {
    checkCalls(
      SentinelGroup,
      '',
      ({ parts }) => parts.calls,
      ({ parts }) => parts,
    );
  }

  /** @internal */
  declare readonly parts: Kit<SentinelTopology>;
  /** Overlapping failovers run one after the other. */
  #lastFailover: Promise<unknown> = Promise.resolve();

  /** @internal */
  constructor(foundation: Foundation, services: Services, shape: GroupShape) {
    super(foundation, services, (kit) => new SentinelTopology(kit, shape));
  }

  /** The name under which the Sentinels monitor the primary. */
  get name(): string {
    return this.parts.topology.shape.name;
  }

  /** The Sentinels, running or not. Give them to a client as its list of `{ host, port }`, or kill, pause or partition them. */
  get sentinels(): SentinelNode[] {
    return [...this.parts.topology.sentinels];
  }

  /** The data node that the Sentinels promoted last, running or not. */
  get primary(): TestNode {
    return this.parts.topology.primary;
  }

  /**
   * A value for ioredis's `Connector` option that connects to the Sentinels and the data nodes without sockets. It asks the
   * Sentinels in place of ioredis, and follows its Sentinel options.
   * @example
   * const redis = new Redis({ name: group.name, sentinels: group.sentinels, Connector: group.Connector });
   */
  override get Connector(): never {
    return sentinelConnector((port) => this.node(port)) as never;
  }

  /**
   * Makes the Sentinels promote a replica, and fast-forwards until they name it. An old primary that is still running **accepts
   * writes for about ten more seconds**, as on real servers: `waitFor('ok')` ends that, and lostWrites() then lists them.
   * @returns the promoted and the demoted node, the elapsed virtual time, and the partition of `oldMaster: 'partitioned'`.
   * @throws RedisTestClusterError INVALID_ARGUMENT without a running replica or enough Sentinels; COMMAND_FAILED when the Sentinel
   *   refuses; TIMEOUT; STOPPED.
   * @example
   * const { promoted } = await group.failover({ mode: 'crash' });
   */
  failover(options: SentinelFailoverOptions = {}): Promise<FailoverResultOf<TestNode, Partition>> {
    const result = this.#lastFailover.then(() => failOver(this.parts, options));
    this.#lastFailover = result.catch(() => undefined);
    return result;
  }

  /** Answers the commands that clients have already sent, then stops all nodes and closes their ports and sockets. */
  override async stop(): Promise<void> {
    await answerLastCommands(this.parts);
    await super.stop();
  }

  /** Its name and seed, and one line per node and Sentinel. */
  override toString(): string {
    return [`Sentinel group ${this.name} (seed ${this.seed})`, ...this.nodes, ...this.sentinels].join('\n  ');
  }
}
