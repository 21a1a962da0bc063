/** Lets other processes and threads of this machine hold a cluster: see protocol.ts for how they talk. */

import { randomBytes } from 'node:crypto';
import { checkOptions, invalid, type OptionNames, show } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import { JsonLinesServer } from '../../io/json-lines.js';
import { ADDRESS_FORM } from '../../protocol/address.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import { NodeKeys } from './cluster-state.js';
import { ControlSession } from './control-session.js';
import { Leases } from './lease.js';

/** A cluster that others can connect to. */
export interface SharedCluster extends AsyncDisposable {
  readonly cluster: Cluster;
  /**
   * What connectCluster() takes, in any process of this machine: `redis-test-cluster://SECRET@127.0.0.1:41234`. Nobody who
   * does not have the secret is answered, such as other accounts of the machine.
   */
  readonly address: string;
  /** Nobody can connect any more, and all connections end, with what they hold. The cluster goes on. */
  close(): Promise<void>;
}

export interface ShareOptions {
  /**
   * Where it listens on this machine. Default: a port that is free.
   * @example
   * const { address } = await shareCluster(cluster, { port: 41234 });
   */
  readonly port?: number;
}

const OPTIONS: OptionNames<ShareOptions> = { port: true };
const HOST = '127.0.0.1';

/**
 * Shares a cluster with other processes and threads of this machine: they connectCluster() to its address. Ends with the
 * cluster, and keeps no process alive.
 * @param options `port`: default any that is free.
 * @throws RedisTestClusterError PORT_IN_USE, STOPPED.
 * @example
 * const { address } = await shareCluster(await startCluster(3, 1));
 * process.env.REDIS_TEST_CLUSTER_ADDRESS = address;
 */
export async function shareCluster(cluster: Cluster, options: ShareOptions = {}): Promise<SharedCluster> {
  const call = 'shareCluster()';
  const given = cluster as { readonly parts?: { readonly running?: unknown } } | undefined;
  if (given?.parts?.running === undefined)
    invalid(call, `takes a cluster of this process, as startCluster() gives it, got ${show(cluster)}`);
  checkOptions(call, options, OPTIONS);
  const { port = 0 } = options;
  if (!(Number.isInteger(port) && port >= 0 && port < 65_536))
    invalid(call, `port must be a whole number from 0 to 65535, got ${show(port)}`);
  cluster.parts.running.assertRunning();
  const secret = randomBytes(16).toString('hex');
  const owner = { cluster, secret, keys: new NodeKeys(), leases: new Leases() };
  const sessions = new Set<ControlSession>();
  let server: JsonLinesServer;
  try {
    server = await JsonLinesServer.listen(HOST, port, (lines) => {
      const session: ControlSession = new ControlSession(owner, lines, () => sessions.delete(session));
      sessions.add(session);
    });
  } catch (error) {
    throw portError(port, error);
  }
  // Clients of Redis in other processes answer from there.
  const forget = cluster.parts.time.settleWith(async () => {
    await Promise.all([...sessions].map((session) => session.roundTrip()));
  });
  const close = async (): Promise<void> => {
    forget();
    await server.close();
  };
  cluster.parts.life.onStop(close);
  return {
    cluster,
    address: `${ADDRESS_FORM}${secret}@${HOST}:${server.port}`,
    close,
    [Symbol.asyncDispose]: close,
  };
}

function portError(port: number, cause: unknown): RedisTestClusterError {
  const message = `shareCluster(): cannot listen on ${HOST}:${port}: ${(cause as Error).message}`;
  return new RedisTestClusterError('PORT_IN_USE', message, { cause });
}
