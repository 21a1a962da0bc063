/** The options of attachCluster(), and their validation. */

import { unescape as unescapeUrl } from 'node:querystring';
import type { ConnectionOptions } from 'node:tls';
import type { AttachPermission } from '../../api/capabilities.js';
import { checkFields } from '../../api/check-value.js';
import { attachOptions } from '../../api/start-options.js';
import type { AddressMap } from '../../api/types/nodes.js';
import { describeValue, throwInvalidArgument } from '../../base/arguments.js';
import { resolveStrict } from '../../base/strict.js';
import type { AttachSettings } from '../backends/attached/discovery.js';
import type { Address } from '../backends/attached/node-endpoint.js';
import { type LogListener, logListenerOfEnvironment } from '../components/events/logging.js';

/** The address of a node: `'host:port'`, `'rediss://user:password@host:port'`, `{ host, port }` or `{ url }`. */
export type ClusterSeed =
  | string
  | {
      /** Host name or IP address. */
      readonly host: string;
      /** Port for clients. */
      readonly port: number;
    }
  | {
      /** `'redis://user:password@host:port'`, or `rediss:` for TLS. */
      readonly url: string;
    };

export interface AttachOptions {
  /** The ACL user for the commands that this library sends to the cluster. Your clients log in separately. */
  readonly username?: string;
  /** The password of `username`, or of the default user. */
  readonly password?: string;
  /**
   * Connect with TLS: true, or options for `tls.connect()` such as `{ ca, cert, key, servername }`.
   *
   * Without `servername`, a certificate must match the node's address, its announced hostname or the host that you attach to.
   */
  readonly tls?: boolean | ConnectionOptions;
  /**
   * Maps the `host:port` that a node announces to an address that this process can reach, like ioredis's `natMap`.
   * Use it when the cluster is behind a NAT, in Docker or in Kubernetes.
   * @example
   * await attachCluster('localhost:7000', { natMap: { '10.0.0.1:6379': { host: 'localhost', port: 7000 } } });
   */
  readonly natMap?:
    | AddressMap
    | ((announced: string) => { readonly host: string; readonly port: number } | null);
  /**
   * What the object that attachCluster() returns, and the clients that connect through it, may do besides
   * reading and writing keys. See {@link AttachPermission}. Default: nothing.
   * @example
   * await attachCluster('localhost:7000', { allow: ['flush', 'failover'] });
   */
  readonly allow?: readonly AttachPermission[];
  /** The local address on which this process accepts clients for the attached cluster. Default 127.0.0.1. */
  readonly host?: string;
  /** Receives a log line when a node disconnects or cannot be reached. */
  readonly onLog?: LogListener;
  /** Records what clients do for `clusterHazards()`. Default false. */
  readonly hazards?: boolean;
  /** As in startCluster(). It changes nothing on the servers themselves. */
  readonly strict?: boolean | 'latest';
}

export interface ResolvedAttachOptions extends AttachSettings {
  readonly onLog: LogListener | null;
  readonly hazards: boolean;
  readonly strict: boolean;
}

const CALL = 'attachCluster()';

export function resolveAttachOptions(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options: AttachOptions,
): ResolvedAttachOptions {
  const entries = attachOptions() satisfies Record<keyof AttachOptions, unknown>;
  checkFields(CALL, entries, options);
  const list = Array.isArray(seeds) ? seeds : [seeds];
  if (list.length === 0) throwInvalidArgument(CALL, "needs an address, such as 'localhost:7000'");
  const found = list.map(seedOf);
  const [first] = found;
  const username = options.username ?? first?.username ?? '';
  const password = options.password ?? first?.password ?? '';
  if (username !== '' && password === '') throwInvalidArgument(CALL, `the user ${username} needs a password`);
  const { tls = found.some(({ isSecure }) => isSecure), natMap = {} } = options;
  return {
    seeds: found.map(({ host: name, port }) => ({ host: name, port })),
    login: password === '' ? [] : username === '' ? [password] : [username, password],
    tls: tls === false ? null : tls === true ? {} : tls,
    translate: (announced) => {
      const key = `${announced.host}:${announced.port}`;
      return (typeof natMap === 'function' ? natMap(key) : natMap[key]) ?? announced;
    },
    hazards: options.hazards ?? false,
    strict: resolveStrict(options.strict),
    allowed: new Set(options.allow),
    host: options.host ?? '127.0.0.1',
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
  return throwInvalidArgument(
    CALL,
    `a seed must be a string such as 'localhost:7000' or { host, port }, got ${describeValue(seed)}`,
  );
}

function seedOfText(text: string): Seed {
  const hasScheme = /^rediss?:\/\//.test(text);
  let url: URL;
  try {
    url = new URL(hasScheme ? text : `redis://${text}`);
  } catch {
    // The error does not quote the text, which may contain a password.
    return throwInvalidArgument(
      CALL,
      "a seed must be a string such as 'localhost:7000' or 'redis://user:password@host:7000'",
    );
  }
  return {
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: url.port === '' ? 6379 : Number(url.port),
    username: unescapeUrl(url.username),
    password: unescapeUrl(url.password),
    isSecure: url.protocol === 'rediss:',
  };
}
