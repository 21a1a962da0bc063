/** The configuration file of a server that the test kit starts. */

import { TOPOLOGIES } from '../../../api/topologies.js';
import { configLinesOf } from '../../../server/config/config-file.js';
import type { BackendOptions, NodeAddress } from '../backend.js';
import type { EngineRelease } from './engine.js';
import type { ServerPorts } from './machine.js';

interface ConfigurationOptions extends BackendOptions, EngineRelease {
  /** The configuration line that adds this package's own ACL user; empty if no user is added. */
  readonly users: string;
  /** The master of a replica without cluster mode. */
  readonly master: NodeAddress | null;
  readonly isSentinel: boolean;
  readonly announced: NodeAddress;
  readonly bind: string;
  readonly inner: ServerPorts;
  readonly directory: string;
  /**
   * The source address of the server's connections to other servers, which distinguishes them from clients.
   */
  readonly peerSource: string | null;
}

/** The generated certificate, in the server's directory. */
export const TLS_FILES = { cert: 'test-cluster.crt', key: 'test-cluster.key' } as const;

export function serverConfigText(options: ConfigurationOptions): string {
  const { announced, inner, bind, directory, peerSource, tls } = options;
  const { hasClusterMode } = TOPOLOGIES[options.topology];
  const lines = configLinesOf({
    save: '',
    'repl-diskless-sync-delay': 0,
    // Ping replicas every second, because CLUSTER SLOTS lists a replica only once its offset is above 0.
    'repl-ping-replica-period': 1,
    'enable-debug-command': 'yes',
    ...(options.protectsBusPort && hasClusterMode && !tls && { 'cluster-bus-port-protected-mode': 'no' }),
    ...(!tls
      ? {}
      : {
          'tls-cert-file': `${directory}/${TLS_FILES.cert}`,
          'tls-key-file': `${directory}/${TLS_FILES.key}`,
          'tls-ca-cert-file': `${directory}/${TLS_FILES.cert}`,
          'tls-auth-clients': 'no',
        }),
    ...options.config,
    ...(!tls
      ? { port: inner.port, 'cluster-announce-port': announced.port }
      : {
          port: 0,
          'tls-port': inner.port,
          'tls-cluster': 'yes',
          'tls-replication': 'yes',
          'cluster-announce-tls-port': announced.port,
        }),
    bind,
    // An included file must not make the server a replica of one outside the deployment.
    ...('include' in options.config ? { replicaof: 'no one' } : {}),
    ...(options.master === null ? {} : { replicaof: `${options.master.ip} ${options.master.port}` }),
    'protected-mode': 'no',
    dir: directory,
    daemonize: 'no',
    'cluster-enabled': hasClusterMode ? 'yes' : 'no',
    'cluster-port': inner.busPort,
    // Nodes that start as a formed cluster get no CLUSTER MEET, from which they would learn their own IP
    // address.
    ...(options.formed ? { 'cluster-announce-ip': announced.ip } : {}),
    'cluster-announce-bus-port': announced.busPort,
    ...(peerSource === null ? {} : { 'bind-source-addr': peerSource }),
  });
  // Announce the address of our proxy, because Sentinels pass announced addresses on to clients. These lines
  // come first in the file, so that the user's directives override them.
  lines.unshift(...configLinesOf({ 'replica-announce-port': announced.port }));
  if (options.isSentinel)
    lines.unshift(
      ...configLinesOf({ sentinel: [`announce-ip ${announced.ip}`, `announce-port ${announced.port}`] }),
    );
  else if (TOPOLOGIES[options.topology].hasSentinels)
    lines.unshift(...configLinesOf({ 'replica-announce-ip': announced.ip }));
  return `${lines.map(({ text }) => text).join('\n')}\n${options.users}`;
}
