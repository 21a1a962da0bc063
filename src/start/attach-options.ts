/** What attachCluster() is given, checked. */

import type { ConnectionOptions } from 'node:tls';
import type { AttachSettings } from '../backends/attached/first-contact.js';
import type { Address } from '../backends/attached/node-place.js';
import { permissionsOf } from '../backends/attached/permissions.js';
import { checkOptions, show } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import type { AttachPermission } from '../protocol/capabilities.js';
import type { AddressMap } from '../protocol/types/nodes.js';
import { type LogListener, logListenerOfEnvironment } from '../testkit/events/logging.js';

/** Where a cluster is found: `'host:port'`, `'rediss://user:password@host:port'`, `{ host, port }`, `{ url }`, or several of these. */
export type ClusterSeed =
  | string
  | {
      /** Name or address. */
      readonly host: string;
      /** Port for clients. */
      readonly port: number;
    }
  | {
      /** `'redis://user:password@host:port'`, or `rediss:` for TLS. */
      readonly url: string;
    };

export interface AttachOptions {
  /** An ACL user for what the handle itself asks. Clients log in by themselves. */
  readonly username?: string;
  /** Of `username`, or of the default user. */
  readonly password?: string;
  /** The nodes speak TLS: true, or what `tls.connect()` of Node.js takes: `{ ca, cert, key, servername }`. */
  readonly tls?: boolean | ConnectionOptions;
  /**
   * Where the nodes are for this process, by the `host:port` that they announce: as for clients, when the cluster is behind a NAT,
   * in Docker or in Kubernetes.
   * @example
   * await attachCluster('localhost:7000', { natMap: { '10.0.0.1:6379': { host: 'localhost', port: 7000 } } });
   */
  readonly natMap?:
    | AddressMap
    | ((announced: string) => { readonly host: string; readonly port: number } | null);
  /**
   * What may happen to the cluster by this handle: see AttachPermission. Default: nothing but reads and writes of keys.
   * @example
   * await attachCluster('localhost:7000', { allow: ['flush', 'failover'] });
   */
  readonly allow?: readonly AttachPermission[];
  /** Address of this machine at which clients find the nodes. Default 127.0.0.1. */
  readonly host?: string;
  /** Gets a line when a node comes, goes or does not answer. */
  readonly onLog?: LogListener;
}

export interface ResolvedAttachOptions extends AttachSettings {
  readonly onLog: LogListener | null;
}

export function resolveAttachOptions(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options: AttachOptions,
): ResolvedAttachOptions {
  checkOptions('attachCluster()', options, [
    'username',
    'password',
    'tls',
    'natMap',
    'allow',
    'host',
    'onLog',
  ]);
  const list = Array.isArray(seeds) ? seeds : [seeds];
  if (list.length === 0) fail("needs an address, such as 'localhost:7000'");
  const found = list.map(seedOf);
  const [first] = found;
  const username = options.username ?? first?.username ?? '';
  const password = options.password ?? first?.password ?? '';
  for (const [name, value] of Object.entries({ username, password }))
    if (typeof value !== 'string') fail(`${name} must be a text`);
  if (username !== '' && password === '') fail(`the user ${username} needs a password`);
  const {
    tls = found.some(({ isSecure }) => isSecure),
    natMap = {},
    allow = [],
    host = '127.0.0.1',
  } = options;
  if (typeof tls !== 'boolean' && (typeof tls !== 'object' || tls === null))
    fail(`tls must be true or what tls.connect() takes, got ${show(tls)}`);
  if (typeof natMap !== 'function' && (typeof natMap !== 'object' || natMap === null))
    fail(
      `natMap must be an object such as { '10.0.0.1:6379': { host, port } } or a function, got ${show(natMap)}`,
    );
  return {
    seeds: found.map(({ host: name, port }) => ({ host: name, port })),
    login: password === '' ? [] : username === '' ? [password] : [username, password],
    tls: tls === false ? null : tls === true ? {} : tls,
    translate: (announced) => {
      const key = `${announced.host}:${announced.port}`;
      return (typeof natMap === 'function' ? natMap(key) : natMap[key]) ?? announced;
    },
    allowed: permissionsOf(allow),
    host,
    onLog: options.onLog ?? logListenerOfEnvironment(),
  };
}

interface Seed extends Address {
  readonly username: string;
  readonly password: string;
  readonly isSecure: boolean;
}

function seedOf(seed: unknown): Seed {
  const given = seed as { readonly url?: unknown; readonly host?: unknown; readonly port?: unknown };
  if (typeof seed === 'string') return seedOfText(seed);
  if (typeof given === 'object' && given !== null) {
    if (typeof given.url === 'string') return seedOfText(given.url);
    const port = Number(given.port);
    if (typeof given.host === 'string' && Number.isInteger(port) && port > 0 && port < 65_536)
      return { host: given.host, port, username: '', password: '', isSecure: false };
  }
  return fail(`a seed is a text such as 'localhost:7000' or { host, port }, got ${show(seed)}`);
}

function seedOfText(text: string): Seed {
  const hasScheme = /^rediss?:\/\//.test(text);
  let url: URL;
  try {
    url = new URL(hasScheme ? text : `redis://${text}`);
  } catch {
    // The text may have a password.
    return fail("a seed must be a text such as 'localhost:7000' or 'redis://user:password@host:7000'");
  }
  return {
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: url.port === '' ? 6379 : Number(url.port),
    username: decodeURIComponent(url.username),
    password: decodeURIComponent(url.password),
    isSecure: url.protocol === 'rediss:',
  };
}

function fail(message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', `attachCluster(): ${message}`);
}
