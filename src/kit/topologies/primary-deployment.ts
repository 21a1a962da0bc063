/** What a standalone server and a Sentinel group share: one primary at a time. */
import { checkCalls } from '../../api/check-calls.js';
import type { HostnameOptions } from '../../api/types/hostnames.js';
import type { Kit } from '../components/kit.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { Topology } from '../components/topology.js';
import { Deployment } from './deployment.js';

/** The base class of `Server` and `SentinelGroup`. */
export abstract class PrimaryDeployment extends Deployment {
  static {
    checkCalls(
      PrimaryDeployment,
      '',
      ({ kit }) => kit.calls,
      ({ kit }) => kit,
    );
  }

  /** @internal */
  declare readonly kit: Kit<Topology & { readonly primary: TestNode }>;
  #lastChange: Promise<unknown> = Promise.resolve();

  /** The current primary, running or not: the node that a server's `url` leads to, or that the Sentinels promoted last. */
  get primary(): TestNode {
    return this.kit.topology.primary;
  }

  /**
   * Points a hostname at the primary, and moves it `delay` after each failover, like the primary endpoint of ElastiCache. Open
   * connections stay where they are. See pointHostname().
   * @throws RedisTestClusterError INVALID_ARGUMENT; UNSUPPORTED on real servers.
   * @example
   * server.followPrimary('cache.example.test', { delay: '30s' });
   */
  followPrimary(hostname: string, options: HostnameOptions = {}): void {
    this.kit.hostnames.follow(hostname, () => this.primary, options);
  }

  /** Answers the commands that clients have already sent, then stops all nodes and closes their ports and sockets. */
  override async stop(): Promise<void> {
    // Let pending commands finish first, because suites often do not await their last FLUSHALL or QUIT.
    if (this.nodes.some(({ connectionCount }) => connectionCount > 0))
      await Promise.allSettled([this.kit.time.settle()]);
    await super.stop();
  }

  /** @internal Queues a change of roles or members, so that overlapping changes run one after the other. */
  protected inTurn<Result>(change: () => Promise<Result>): Promise<Result> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }
}
