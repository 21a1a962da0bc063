/** Which deployments the options name, how each starts, and which list of addresses leads to it. */
import type { Deployment, Server, ServerOptions } from '../index.js';
import {
  type AddressBook,
  DEFAULT_NODES,
  PASS_THROUGH,
  REFUSED_ADDRESSES,
  SENTINEL_NODES,
} from '../interception/addresses/address-book.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import { ADDRESS_BLOCK_OPTION } from '../kit/start/address-block.js';
import { type SetupAddresses, type SetupOptions, standaloneServersOf } from './options.js';

export const CLUSTER_NODES = 'cluster';

/** With the nodes of its list, and those for port 6379. */
export type Started = readonly [
  Deployment,
  listed: () => readonly TestNode[],
  usual?: () => readonly TestNode[],
];

/** A deployment that is yet to start. */
export interface Planned {
  readonly options: SetupAddresses & { readonly tls?: unknown };
  /** The list of its `addresses`. */
  readonly list: string;
  /** Its start options, if it is a standalone server. */
  readonly server?: ServerOptions;
  start(library: typeof import('../index.js'), index: number): Promise<Started>;
}

/** Enters the addresses of the options in the book. */
export function listAddresses(book: AddressBook, options: SetupOptions): void {
  const { planned } = plan(options);
  book.data.hasSentinels = options.sentinel !== undefined;
  for (const { options: own, list } of planned) {
    book.list(own.addresses, list);
    book.list(own.replicaAddresses, replicasOf(list));
  }
  book.list(options.addresses, planned[0]?.list === SENTINEL_NODES ? SENTINEL_NODES : DEFAULT_NODES);
  book.list(options.unreachable, REFUSED_ADDRESSES);
  book.list(options.passThrough, PASS_THROUGH);
  book.allowPrograms(options.allowPrograms);
}

/** @returns all deployments, and those that the addresses without a deployment of their own lead to. */
export function plan(given: SetupOptions): Record<'planned' | 'usual', Planned[]> {
  const { cluster, sentinel } = given;
  const { server, servers } = standaloneServersOf(given);
  const standalone = server === undefined ? servers : [server, ...servers];
  const others: Planned[] = [];
  if (cluster !== undefined)
    others.push({
      options: cluster,
      list: CLUSTER_NODES,
      start: ({ startCluster }, block) =>
        startCluster(forStart(cluster, block)).then((handle) => [handle, () => handle.nodes]),
    });
  if (sentinel !== undefined)
    others.push({
      options: sentinel,
      list: SENTINEL_NODES,
      start: ({ startSentinel }, block) =>
        startSentinel(forStart(sentinel, block)).then((handle) => [
          handle,
          () => handle.sentinels,
          () => [handle.primary],
        ]),
    });
  const ofServers = standalone.map((options, index) => plannedServer(options, `server ${index}`, index));
  const planned = [...ofServers, ...others];
  const unaddressed = ofServers.filter((one) => one.options.addresses === undefined);
  return { planned, usual: unaddressed.length > 0 ? unaddressed : planned.slice(0, 1) };
}

export function plannedServer(
  options: NonNullable<SetupOptions['server']>,
  list: string,
  index: number,
): Planned {
  return {
    options,
    list,
    server: forStart(options, index),
    start: ({ startServer }, block) => startServer(forStart(options, block)).then(startedServer),
  };
}

export function startedServer(handle: Server): Started {
  return [handle, () => [handle.primary]];
}

export function replicasOf(list: string): string {
  return `replicas of ${list}`;
}

/** @param block keeps the made-up IP addresses of the deployments apart. */
function forStart<Options extends SetupAddresses>(
  options: Options,
  block: number,
): Omit<Options, keyof SetupAddresses> {
  // Block 0 is that of the deployments which a test starts itself, whose hostnames share the file's DNS.
  return { ...withoutAddresses(options), [ADDRESS_BLOCK_OPTION]: block + 1 };
}

export function withoutAddresses<Options extends SetupAddresses>(
  options: Options,
): Omit<Options, keyof SetupAddresses> {
  const { addresses: _, replicaAddresses: _replicas, ...rest } = options;
  return rest;
}
