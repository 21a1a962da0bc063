/** Refuses a Redis client at an address that is not redirected, and names the options that list the address. */

import { type EventEmitter, errorMonitor } from 'node:events';
import type { Socket } from 'node:net';
import { type Address, formatAddress, isMalformedHost } from '../../kit/routing-rules/hosts.js';
import { nodeSockets, remoteNodePorts } from '../../runtime/natives.js';
import { systemError } from '../../runtime/net/system-errors.js';
import type { Patches } from '../../runtime/patches.js';
import { warnOnce } from '../../runtime/warn-once.js';
import type { ComposeTargets } from '../addresses/address-book.js';
import { isAddressOfNodes } from '../addresses/own-servers.js';
import { type ExpectedTopology, expectedTopologyAt, trackIoredisClients } from './expected-topology.js';
import { onFirstCommand } from './first-commands.js';
import { howToReachService, SERVER_BESIDE_CLUSTER_ADVICE, TOPOLOGY_NAMES } from './wrong-topology.js';

const OTHER_TOPOLOGIES = `A Cluster client also needs the option cluster, and a Sentinel client the option sentinel. ${SERVER_BESIDE_CLUSTER_ADVICE}`;

/**
 * Decides on a Redis connection to an address that is not redirected.
 * @returns an error to refuse it, or null to allow it.
 */
export type UnlistedAddressPolicy = (address: Address, expected?: ExpectedTopology) => Error | null;

export class UnlistedConnections {
  /** The address of each watched socket. */
  readonly #addresses = new WeakMap<Socket, Address>();
  readonly #checkAgain: (socket: Socket) => void;

  constructor(patches: Patches, refusalOf: UnlistedAddressPolicy) {
    trackIoredisClients(patches);
    this.#checkAgain = onFirstCommand(patches, (socket) => {
      const address = this.#addresses.get(socket);
      if (address === undefined || (nodeSockets.has(socket) && isAddressOfNodes(address))) return undefined;
      return refusalOf(address) ?? undefined;
    });
  }

  /** Watches a socket for Redis commands. It reads the stack, so call it synchronously within connect(). */
  watch(socket: Socket, address: Address, compose?: ComposeTargets): void {
    if (remoteNodePorts.has(address.port)) return;
    this.#addresses.set(socket, address);
    this.#checkAgain(socket);
    const expected = expectedTopologyAt(address);
    if (expected === null || (address.port > 0 && isMalformedHost(address.host))) return;
    const onError = ({ code }: NodeJS.ErrnoException): void =>
      warnOfFailedConnection(address, code, expected, compose);
    (socket as EventEmitter)
      .once(errorMonitor, onError)
      .once('connect', () => socket.off(errorMonitor, onError));
  }

  /**
   * Stops watching a socket. Old clients reconnect the same socket, and its address may be redirected by
   * then.
   */
  forget(socket: Socket): void {
    this.#addresses.delete(socket);
  }

  /** Watches the TLS socket that wraps a watched socket, because only the TLS socket sees the plain text. */
  watchInstead(socket: Socket, secure: Socket): void {
    const address = this.#addresses.get(socket);
    if (address !== undefined) this.#addresses.set(secure, address);
  }
}

function warnOfFailedConnection(
  address: Address,
  code: string | undefined,
  expected?: ExpectedTopology,
  compose?: ComposeTargets,
): void {
  warnOnce(
    `A Redis client could not connect to ${formatAddress(address)} (${code}), which is not redirected to the nodes. ${howToList(address, expected, compose)} If the test expects this failure, list the address in the option unreachable.${otherTopologies(expected, compose)}`,
    'refused',
  );
}

/**
 * Creates the error that refuses a Redis connection to an address that is not redirected.
 * @param report gets the explanation too, because clients often swallow the errors of their sockets.
 */
export function refuseUnlisted(
  address: Address,
  expected?: ExpectedTopology,
  compose?: ComposeTargets,
  report: (text: string) => void = warnOnce,
): Error {
  const text = `A connection to ${formatAddress(address)} was refused before its first command, because that address is not redirected to the nodes and may be a real Redis. ${howToList(address, expected, compose)} If the real server is meant, list the address in the option passThrough.${otherTopologies(expected, compose)}`;
  report(text);
  return systemError('write', 'ECONNREFUSED', `: ${text}`);
}

/**
 * Explains the refusal of a connection to a REST service. It quotes nothing else of the URL, which can hold a token.
 * @param reason why the address counts as such a service.
 */
export function restServiceRefusal(address: Address, reason: string): string {
  const setting = packageJsonSettingText({ passThrough: [formatAddress(address)] });
  return `A connection to ${formatAddress(address)}, ${reason}, was refused. REST clients, such as that of Upstash, cannot be redirected to the nodes, so a test's FLUSHALL would delete the real data there. If that database is meant for tests, list its address in the option passThrough, as in ${setting} in package.json. "redis-test-cluster run" then skips no time from the first connection on, because keys expire there in real time.`;
}

/** Explains the placeholder that a program gets as its address of Redis outside of test files. */
export function warnOfProgramOutsideTests(): void {
  warnOnce(
    'A connection to Redis was refused, because only Node.js and redis-cli have nodes outside of test files, as in a global setup. Each test file gets empty nodes, so move that command to a hook, or use "npx redis-test-cluster run -- npm test" in place of the plugin or wrapper, to share one server. If the real server is meant, list the address in the option passThrough.',
  );
}

/** Warns and creates the connection error for a child process that cannot find the nodes of its parent. */
export function refuseWithoutNodes(address: Address): Error {
  const text = `A connection to ${formatAddress(address)} was refused, because this process cannot reach the launcher of redis-test-cluster run, or the test file, that has started it. If that has ended, restart this process, for example the daemon of a task runner. Otherwise pass NODE_OPTIONS on unchanged, and let the process read the temporary folder.`;
  warnOnce(text, 'cut off');
  return systemError('write', 'ECONNREFUSED', `: ${text}`);
}

function howToList(address: Address, expected?: ExpectedTopology, compose?: ComposeTargets): string {
  const { topology = 'server', addresses = [address], name } = expected ?? {};
  const listing = { name, addresses: addresses.map(formatAddress) };
  const add = (options: object): string => `add ${packageJsonSettingText(options)} to package.json.`;
  const usual = add(topology === 'server' ? listing : { [topology]: listing });
  if (compose === undefined || compose.replaceable.includes(topology)) return `To redirect it, ${usual}`;
  const example = compose.examples[topology];
  // A client for a single server can use a node of a cluster too.
  if (
    expected === undefined ||
    topology === compose.ofAddresses ||
    (topology === 'server' && example === undefined)
  )
    return `To redirect it, ${add({ addresses: listing.addresses })}`;
  return example === undefined
    ? `The Compose file has no ${TOPOLOGY_NAMES[topology]}. To redirect it, leave out --compose, and ${usual}`
    : howToReachService(topology, example);
}

/** The advice for a client that may be of another topology than `expected`. It begins with a space. */
function otherTopologies(
  expected: ExpectedTopology | undefined,
  compose: ComposeTargets | undefined,
): string {
  if (compose === undefined) return ` ${OTHER_TOPOLOGIES}`;
  return expected === undefined
    ? ` Under --compose, the option addresses leads to the ${TOPOLOGY_NAMES[compose.ofAddresses]}.`
    : '';
}

/** Formats options as the `redisTestCluster` field of package.json, on one line. */
export function packageJsonSettingText(options: object): string {
  const text = JSON.stringify(options, null, 1).replace(/(?<=\[)\n *|\n *(?=\])/g, '');
  return `"redisTestCluster": ${text.replace(/\n */g, ' ')}`;
}
