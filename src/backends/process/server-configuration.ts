/** The configuration file of a server that the test kit starts. */

import type { ConfigValue } from '../../config/config.js';
import { linesOf } from '../../config/config-file.js';
import type { Identity } from '../../io/certificate.js';
import type { TopologyKind } from '../../protocol/capabilities.js';
import type { NodeAddress } from '../backend.js';
import type { InnerPorts } from './machine.js';

export interface ConfigurationOptions {
  readonly topology: TopologyKind;
  /** The line that declares the handle's user. */
  readonly users: string;
  /** The master of a replica without cluster mode. */
  readonly master: NodeAddress | null;
  /** What others are told. */
  readonly announced: NodeAddress;
  /** Else it learns its address from the first who meets it. */
  readonly tellsIp: boolean;
  /** Where it listens. */
  readonly bind: string;
  readonly inner: InnerPorts;
  readonly directory: string;
  /** Other servers connect from there, by which they are told from clients; null: they cannot be. */
  readonly peerSource: string | null;
  /** Null without TLS. */
  readonly identity: Identity | null;
  /** What the test asks for. */
  readonly config: Readonly<Record<string, ConfigValue>>;
}

/** Files of a certificate made for the cluster, beside those of the server. */
export const TLS_FILES = { cert: 'test-cluster.crt', key: 'test-cluster.key' } as const;

export function configurationOf(options: ConfigurationOptions): string {
  const { announced, inner, bind, directory, peerSource, identity } = options;
  const lines = linesOf({
    save: '',
    'repl-diskless-sync-delay': 0,
    // Nodes list a replica in CLUSTER SLOTS when its offset is not 0 any more.
    'repl-ping-replica-period': 1,
    'enable-debug-command': 'yes',
    ...(identity === null
      ? {}
      : {
          'tls-cert-file': `${directory}/${TLS_FILES.cert}`,
          'tls-key-file': `${directory}/${TLS_FILES.key}`,
          'tls-ca-cert-file': `${directory}/${TLS_FILES.cert}`,
          'tls-auth-clients': 'no',
        }),
    ...options.config,
    ...(identity === null
      ? { port: inner.port, 'cluster-announce-port': announced.port }
      : {
          port: 0,
          'tls-port': inner.port,
          'tls-cluster': 'yes',
          'tls-replication': 'yes',
          'cluster-announce-tls-port': announced.port,
        }),
    bind,
    ...(options.master === null ? {} : { replicaof: `${options.master.ip} ${options.master.port}` }),
    'protected-mode': 'no',
    dir: directory,
    daemonize: 'no',
    'replica-announce-port': announced.port,
    'cluster-enabled': options.topology === 'cluster' ? 'yes' : 'no',
    'cluster-port': inner.busPort,
    ...(options.tellsIp ? { 'cluster-announce-ip': announced.ip } : {}),
    'cluster-announce-bus-port': announced.busPort,
    ...(peerSource === null ? {} : { 'bind-source-addr': peerSource }),
  });
  return `${lines.map(({ text }) => text).join('\n')}\n${options.users}`;
}
