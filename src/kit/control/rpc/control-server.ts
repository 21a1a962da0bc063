/** Serves a cluster to other processes and threads on this machine. protocol.ts describes the messages. */

import { ADDRESS_SCHEME } from '../../../api/address.js';
import { checkFields } from '../../../api/check-value.js';
import { portOption } from '../../../api/methods/nodes.js';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { withCallSiteAsync } from '../../../base/call-site.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { secretToken } from '../../../runtime/secret-token.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import type { Deployment } from '../../topologies/deployment.js';
import type { ControlSession } from './control-session.js';

/** A cluster, server or Sentinel group that other processes can connect to. */
export interface SharedCluster<Handle = Cluster> extends AsyncDisposable {
  readonly cluster: Handle;
  /**
   * The argument of connectCluster(), connectServer() or connectSentinel(): `redis-test-cluster://SECRET@127.0.0.1:41234`.
   * The secret keeps other accounts on this machine out.
   */
  readonly address: string;
  /** Closes all connections and removes their faults. The cluster keeps running. */
  close(): Promise<void>;
}

/** Options of `shareCluster()`. */
export interface ShareOptions {
  /**
   * The port to listen on. Default: a free port.
   * @example
   * const { address } = await shareCluster(cluster, { port: 41234 });
   */
  readonly port?: number;
}

const HOST = '127.0.0.1';

/**
 * Shares a cluster, a standalone server or a Sentinel group with other processes and threads on this machine. Sharing ends
 * when it stops, and does not keep the process alive.
 * @throws RedisTestClusterError PORT_IN_USE, STOPPED.
 * @example
 * const { address } = await shareCluster(await startCluster(3, 1));
 * process.env.REDIS_TEST_CLUSTER_ADDRESS = address;
 */
export function shareCluster<Handle extends Deployment>(
  cluster: Handle,
  options?: ShareOptions,
): Promise<SharedCluster<Handle>>;
export function shareCluster(cluster: Cluster, options?: ShareOptions): Promise<SharedCluster>;
export function shareCluster(
  cluster: Deployment,
  options: ShareOptions = {},
): Promise<SharedCluster<Deployment>> {
  return withCallSiteAsync('shareCluster()', shareCluster, () => share(cluster, options));
}

async function share(cluster: Deployment, options: ShareOptions): Promise<SharedCluster<Deployment>> {
  const call = 'shareCluster()';
  const given = cluster as { readonly kit?: { readonly lifecycle?: unknown } } | undefined;
  if (given?.kit?.lifecycle === undefined)
    throwInvalidArgument(
      call,
      `takes a cluster of this process, as startCluster() returns it, got ${describeValue(cluster)}`,
    );
  checkFields(call, portOption(), options);
  const { port = 0 } = options;
  const { ControlSession } = await import('./control-session.js');
  const { NodeKeys } = await import('./cluster-state.js');
  const { LeaseHandover } = await import('./handover.js');
  const { Leases } = await import('./lease.js');
  const { JsonLinesServer } = await import('../../../server/io/json-lines-server.js');
  cluster.kit.assertRunning();
  const secret = secretToken();
  const owner = {
    cluster,
    secret,
    keys: new NodeKeys(),
    leases: new Leases(),
    handover: new LeaseHandover(cluster),
  };
  const sessions = new Set<ControlSession>();
  const server = await JsonLinesServer.listen(HOST, port, (lines) => {
    const session: ControlSession = new ControlSession(owner, lines, () => sessions.delete(session));
    sessions.add(session);
  }).catch((cause: Error) => {
    throw new RedisTestClusterError(
      'PORT_IN_USE',
      `${call}: cannot listen on ${HOST}:${port}: ${cause.message}`,
      { cause },
    );
  });
  // A fast-forward waits for the Redis clients in the other processes too.
  const forget = cluster.kit.time.settleWith(async () => {
    await Promise.all([...sessions].map((session) => session.roundTrip()));
  });
  const close = async (): Promise<void> => {
    forget();
    await server.close();
  };
  cluster.kit.lifecycle.onStop(close);
  return {
    cluster,
    address: `${ADDRESS_SCHEME}${secret}@${HOST}:${server.port}`,
    close,
    [Symbol.asyncDispose]: close,
  };
}
