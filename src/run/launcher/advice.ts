/** Suggests a setting or command after a failed run, if clients have expected nodes that were not started. */

import { escapeControlCharacters } from '../../base/arguments.js';
import { isSecretName, REDACTED } from '../../base/secrets.js';
import { addressKeyOf } from '../../interception/addresses/address-book.js';
import { isLocalPortInUse } from '../../interception/addresses/own-servers.js';
import type { ExpectedTopology } from '../../interception/guard/expected-topology.js';
import { packageJsonSettingText } from '../../interception/guard/unlisted.js';
import { type Address, formatAddress } from '../../kit/routing-rules/hosts.js';
import { rawProjectOptions, type SetupOptions } from '../../project/options.js';
import type { ComposeSetup } from '../stand-ins/compose/compose.js';
import { type ComposeProject, composeProjectsFrom } from '../stand-ins/compose/projects.js';
import { quoteForTerminal, type RunArguments } from './arguments.js';
import { isAddressListed } from './options.js';

type Topology = ExpectedTopology['topology'];

/** The topology that a client has expected at one address, and the topology that was found there. */
export interface ClientAttempt extends Omit<ExpectedTopology, 'addresses'> {
  readonly address: Address;
  readonly found: Topology | null;
}

/** A cluster has three masters with a replica each by default. */
const CLUSTER_NODES = 6;
/** The start of Linux's ephemeral port range, where a port that is free now may be taken in the next run. */
const FIRST_EPHEMERAL_PORT = 32_768;

/** Whether a client has found the topology that it expected. A standalone client accepts any node. */
function isMet({ topology, found }: Pick<ClientAttempt, 'topology' | 'found'>): boolean {
  return found === topology || (topology === 'server' && found !== null);
}

/**
 * Returns advice on how to start the nodes that clients have missed, or null if there is none.
 * @param failedPorts the ports of all failed connections, including those of unrecognised clients.
 */
export async function adviceFor(
  attempts: readonly ClientAttempt[],
  failedPorts: readonly number[],
  { words, hasStandIns }: RunArguments,
  hasFailed: boolean,
): Promise<string | null> {
  const folder = process.cwd();
  const command = hasStandIns ? await composeAdvice(attempts, failedPorts, words, folder) : null;
  if (command !== null || !hasFailed || attempts.every(isMet)) return command;
  const setting = suggestedOptionsFor(
    attempts,
    rawProjectOptions(folder),
    (port) => port < FIRST_EPHEMERAL_PORT && !isLocalPortInUse(port),
  );
  return `Clients have asked for nodes that were not started. Unless the tests expect that, put this setting into package.json:\n\n  ${packageJsonSettingText(redacted(setting))}\n`;
}

/**
 * Returns advice on replacing a skipped Compose service with nodes, while keeping the file's other services.
 */
export function skippedServiceAdviceFor(
  attempts: readonly ClientAttempt[],
  { missingTopologies, seats }: ComposeSetup,
): string | null {
  const setting = { ...rawProjectOptions(process.cwd()) };
  // Port 6379 of any host leads to the first server. The setting can take over such an address, but not one
  // that a started service or the option `addresses` has.
  const taken = [...seats.flatMap(({ addresses }) => addresses), ...(setting.addresses ?? [])];
  const unmet = attempts.filter(
    (attempt) =>
      !isMet(attempt) &&
      missingTopologies.some((topology) => topology === attempt.topology) &&
      !isAddressListed(formatAddress(attempt.address), taken),
  );
  if (unmet.length === 0) return null;
  for (const { topology, address, name } of unmet) {
    const present = setting[topology];
    Object.assign(setting, { [topology]: { name, ...present, ...listing(present?.addresses, [address]) } });
  }
  return `Clients have asked for nodes that were not started. To start them in place of a skipped service, keep --compose, and put this setting into package.json:\n\n  ${packageJsonSettingText(redacted(setting))}\n`;
}

function redacted(setting: SetupOptions): SetupOptions {
  return JSON.parse(
    JSON.stringify(setting, (name, value) =>
      typeof value === 'string' && isSecretName(name) ? REDACTED : value,
    ),
  );
}

/**
 * Returns advice to configure a password. It has a placeholder, because the output never shows real
 * passwords.
 */
export function passwordAdviceFor(topologies: readonly Topology[]): string | null {
  if (topologies.length === 0) return null;
  const setting = redacted(rawProjectOptions(process.cwd()));
  for (const one of topologies)
    Object.assign(setting, { [one]: { ...setting[one], password: 'YOUR_PASSWORD' } });
  return `A client has sent a password, but the nodes have none. If that has caused the failure, use run --compose with your Compose file, or add the password to package.json:\n\n  ${packageJsonSettingText(setting)}\n`;
}

async function composeAdvice(
  attempts: readonly ClientAttempt[],
  failedPorts: readonly number[],
  args: readonly string[],
  folder: string,
): Promise<string | null> {
  const unmet = attempts.filter((attempt) => !isMet(attempt));
  const ports = [...new Set([...unmet.map(({ address }) => address.port), ...failedPorts])];
  if (ports.length === 0) return null;
  const servedBy = ({ topologies }: ComposeProject): number[] => ports.filter((port) => topologies.has(port));
  // Suggest a Compose project only if it has each cluster or Sentinel group that clients have looked for in
  // vain. One matching port for each is enough, because tests also use addresses that are meant to fail.
  const fits = ({ topologies }: ComposeProject): boolean => {
    const served = unmet.filter(({ topology, address }) => topologies.get(address.port) === topology);
    return unmet.every(
      ({ topology }) => topology === 'server' || served.some((one) => one.topology === topology),
    );
  };
  const [best] = (await composeProjectsFrom(folder))
    .filter(fits)
    .sort((one, other) => servedBy(other).length - servedBy(one).length);
  const [port] = best === undefined ? [] : servedBy(best);
  if (best === undefined || port === undefined) return null;
  const flags = best.files.flatMap((file) => ['--compose', file]);
  const variables = Object.entries(best.variables).map((pair) => pair.join('='));
  const command = [...variables, 'npx', 'redis-test-cluster', 'run', ...flags, ...args]
    .map(quoteForTerminal)
    .join(' ');
  const cause = `A connection to port ${port} has failed, and ${best.files[0]} has a Redis service there. To start its services, use run ${flags.join(' ')}.`;
  return `${escapeControlCharacters(cause)}\n\n  ${escapeControlCharacters(command)}\n`;
}

/** Returns the project's `present` options, extended by the nodes and addresses that clients have missed. */
export function suggestedOptionsFor(
  attempts: readonly ClientAttempt[],
  present: SetupOptions,
  isFree: (port: number) => boolean,
): SetupOptions {
  const unmet = attempts
    .filter((attempt) => !isMet(attempt))
    .sort((one, other) => one.address.port - other.address.port);
  const addressesFor = (kind: Topology): Address[] =>
    unmet.flatMap(({ topology, address }) => (topology === kind ? address : []));
  const [seeds, sentinels] = [addressesFor('cluster'), addressesFor('sentinel')];
  // A local cluster gets consecutive ports from its first seed on, because tests also connect to non-seed
  // nodes.
  const first = present.cluster === undefined && seeds[0]?.host === 'localhost' ? seeds[0].port : undefined;
  const block =
    first === undefined
      ? []
      : Array.from({ length: CLUSTER_NODES }, (_, index) => ({ host: 'localhost', port: first + index }));
  const listens = first !== undefined && block.every(({ port }) => isFree(port));
  const ofCluster = listens ? without(seeds, block) : [...block, ...seeds];
  const taken = [...block, ...seeds, ...sentinels];
  const plain = without(addressesFor('server'), taken);
  const name = unmet.find((attempt) => attempt.name !== undefined)?.name;

  const moved = taken.map(formatAddress);
  const { addresses: listed, ...rest } = present;
  const kept = listing(
    listed?.filter((one) => !moved.includes(one.replace('127.0.0.1', 'localhost'))),
    plain,
  );

  // The suggested options need an explicit standalone server in two cases. A suggested cluster would
  // otherwise get the connections of standalone clients. A suggested Sentinel group would otherwise take over
  // the addresses in the option `addresses`.
  const hasPlainClients =
    without(
      attempts.flatMap(({ topology, address }) => (topology === 'server' ? address : [])),
      taken,
    ).length > 0;
  const losesToCluster =
    seeds.length > 0 &&
    (hasPlainClients || (!present.sentinel && unmet.every(({ found }) => found === null)));
  const losesToSentinels = sentinels.length > 0 && !present.sentinel && kept.addresses !== undefined;
  const needsServer =
    !(present.server || present.servers || present.cluster) && (losesToCluster || losesToSentinels);
  return {
    ...rest,
    ...(needsServer && { server: {} }),
    ...kept,
    ...(seeds.length > 0 && {
      cluster: {
        ...present.cluster,
        ...(listens && { port: first }),
        ...listing(present.cluster?.addresses, ofCluster),
      },
    }),
    ...(sentinels.length > 0 && {
      sentinel: {
        ...(name !== undefined && { name }),
        ...present.sentinel,
        ...listing(present.sentinel?.addresses, sentinels),
      },
    }),
  };
}

function listing(listed: readonly string[] | undefined, added: readonly Address[]): { addresses?: string[] } {
  const addresses = [...new Set([...(listed ?? []), ...added.map(formatAddress)])];
  return addresses.length === 0 ? {} : { addresses };
}

function without(addresses: readonly Address[], others: readonly Address[]): Address[] {
  const keys = new Set(others.map(addressKeyOf));
  return addresses.filter((address) => !keys.has(addressKeyOf(address)));
}
