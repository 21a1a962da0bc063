/** The handle that startServer() returns. The methods that it shares with a cluster are in ../deployment.ts. */

import { checkCalls } from '../../../api/check-calls.js';
import type { FailoverResultOf } from '../../../api/types/topology.js';
import { shareInstanceofAcrossBuilds } from '../../../base/realms.js';
import type { StartContext } from '../../components/deployment-state.js';
import type { Partition } from '../../components/faults/link-faults.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { ServerFailoverOptions } from '../../components/types.js';
import type { DeploymentServices } from '../deployment.js';
import { PrimaryDeployment } from '../primary-deployment.js';
import { failOverServer } from './server-failover.js';
import { StandaloneTopology } from './standalone-topology.js';

/**
 * A Redis server without cluster mode, and its replicas. It inherits the methods for time, faults, clients, events and data
 * from Deployment.
 *
 * @example
 * await using server = await startServer();
 * const redis = new Redis(server.url);
 * await redis.set('session', 'open', 'EX', 1800);
 * await server.advance('31m');
 */
export class Server extends PrimaryDeployment {
  static {
    shareInstanceofAcrossBuilds(Server, 'Server');
    checkCalls(
      Server,
      '',
      ({ kit }) => kit.calls,
      ({ kit }) => kit,
    );
  }

  /** @internal */
  declare readonly kit: Kit<StandaloneTopology>;

  /** @internal */
  constructor(startContext: StartContext, services: DeploymentServices) {
    super(startContext, services, (kit) => new StandaloneTopology(kit));
  }

  /** The IP address for clients. */
  get host(): string {
    return this.primary.host;
  }

  /** The port for clients. It never changes: with replicas it is a primary endpoint that leads to the current primary. */
  get port(): number {
    return this.kit.topology.endpoint.port;
  }

  /** `redis://host:port`, or `rediss://host:port` with TLS. It contains no password. */
  get url(): string {
    return this.primary.uri.replace(/\d+$/, String(this.port));
  }

  /**
   * Promotes a replica and makes the other nodes replicate it. As on managed services, new connections to `url` reach the new
   * primary, while open ones stay with the old primary and get READONLY for writes. There is no automatic failover.
   *
   * A graceful failover gives the replica 30 s to catch up. Afterwards the call waits up to 15 s for the other nodes, unless a
   * fault keeps them behind.
   * @returns the promoted and the demoted node, the time on the nodes' clock that it took, and the partition of `oldMaster: 'partitioned'`.
   * @throws RedisTestClusterError INVALID_ARGUMENT without a running replica; TIMEOUT when it does not catch up; STOPPED.
   * @example
   * const { promoted } = await server.failover({ mode: 'crash' });
   */
  failover(options: ServerFailoverOptions = {}): Promise<FailoverResultOf<TestNode, Partition>> {
    return this.inTurn(() => failOverServer(this.kit, options));
  }

  /** The server's URL and seed, and one line per node. */
  override toString(): string {
    return [`Server ${this.url} (seed ${this.seed})`, ...this.nodes].join('\n  ');
  }
}
