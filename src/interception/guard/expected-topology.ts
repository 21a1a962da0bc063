/**
 * Finds out which topology a client expects at an address. A failed connection carries no command, so the
 * client object has to be inspected.
 */

import { type Address, canonicalHost, isSameAddress } from '../../kit/routing-rules/hosts.js';
import { LIBRARIES } from '../../runtime/libraries.js';
import type { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { REDIS_PORT, SENTINEL_PORT } from '../addresses/urls.js';
import { callingClientFiles } from './clients.js';

export interface ExpectedTopology {
  readonly topology: 'server' | 'cluster' | 'sentinel';
  /** All addresses that the client was configured with, as far as they are known. */
  readonly addresses: readonly Address[];
  /** The name of the primary that a Sentinel client asks for. */
  readonly name?: string | undefined;
}

/** The fields of the classes Cluster and Redis of ioredis. */
interface Ioredis {
  readonly [LIBRARIES.ioredis.seeds]?: unknown;
  readonly options?: { readonly sentinels?: unknown; readonly name?: string };
}

/** How many recent ioredis clients are tracked. A Cluster client creates one more client for each node. */
const MAX_CLIENTS = 100;
/** The recently created ioredis clients, newest first. */
const clients = perThread('ioredis clients', (realm) => new realm.Array<WeakRef<Ioredis>>());

/**
 * Tracks ioredis clients as they are constructed. They connect in a later tick, when the stack no longer
 * shows whether a Cluster or a Redis object wants the connection.
 */
export function trackIoredisClients(patches: Patches): void {
  patches.intercept('events.init', (real, self, args) => {
    if ('defineCommand' in Object(self) && clients.unshift(new WeakRef(self as Ioredis)) > MAX_CLIENTS)
      clients.pop();
    return real.apply(self, args);
  });
}

/**
 * Returns the topology that the connecting client expects, or null if the caller is not a Redis client. It
 * reads the stack, so call it synchronously within connect().
 */
export function expectedTopologyAt(address: Address): ExpectedTopology | null {
  for (const client of clients) {
    const found = expectationOf(client.deref() ?? {});
    if (found.addresses.some((one) => isSameAddress(one, address))) return found;
  }
  const files = callingClientFiles();
  if (files.length === 0) return null;
  // For node-redis, the topology is read from the stack, because its source has a folder for each topology.
  const isIn = (folder: string): boolean => files.some((file) => file.split(/[\\/]/).at(-2) === folder);
  return {
    topology: isIn('cluster') ? 'cluster' : isIn('sentinel') ? 'sentinel' : 'server',
    addresses: [address],
  };
}

function expectationOf({ [LIBRARIES.ioredis.seeds]: seeds, options }: Ioredis): ExpectedTopology {
  return seeds === undefined
    ? { topology: 'sentinel', addresses: addressesOf(options?.sentinels, SENTINEL_PORT), name: options?.name }
    : { topology: 'cluster', addresses: addressesOf(seeds, REDIS_PORT) };
}

/** Parses a node list of ioredis, where each node is an object, a port, or a URL with or without a scheme. */
function addressesOf(nodes: unknown, usualPort: number): Address[] {
  return (Array.isArray(nodes) ? nodes : []).map((node: unknown) => {
    const { host, port } = Object(
      typeof node === 'object'
        ? node
        : /^(?:\w+:\/\/)?(?:.*@)?(?<host>(?!\d+$)[^:/]+)?:?(?<port>\d+)?/.exec(String(node))?.groups,
    );
    return { host: canonicalHost(String(host || 'localhost')), port: Number(port) || usualPort };
  });
}
