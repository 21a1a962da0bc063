/** `run --compose FILE`: the launcher's nodes and their addresses, from the Redis services of a Compose file. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { describeValue, escapeControlCharacters, throwInvalidArgument } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { ownValue } from '../../../base/own-values.js';
import { SENTINEL_PORT } from '../../../interception/addresses/urls.js';
import type { SetupOptions } from '../../../project/options.js';
import { releaseTitleOf } from '../../../server/releases/releases.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { imageOf } from '../images/image.js';
import {
  addedNodesIn,
  type ClusterCreation,
  clusterCreationIn,
  type HostPortPair,
} from './cluster-creation.js';
import { DeclaredProject, type DeclaredService } from './compose-file.js';
import { Dockerfile } from './dockerfile.js';
import { differingDirectives, groupServers, type ServerGroup } from './groups.js';
import { guessedTopologyWarning } from './guessed-topology.js';
import { assertSpelling, SERVICE_KEYS } from './keys.js';
import { acceptsLogin, replicationLoginOf } from './links.js';
import { type ComposedServer, serversOf } from './servers.js';
import { Service } from './service.js';
import { networkOwnerOf } from './shared-network.js';

/** The addresses that a Compose file gives to one node or Sentinel. */
export interface ServiceAddresses {
  /** The index of the node's deployment among those that the launcher starts. */
  readonly deployment: number;
  /** The index of the node in its deployment, counting data nodes first and then Sentinels. */
  readonly member: number;
  readonly topology: ServerGroup['kind'];
  readonly addresses: readonly string[];
}

export interface ComposeSetup {
  readonly options: Pick<SetupOptions, 'servers' | 'cluster' | 'sentinel' | 'unreachable'>;
  readonly seats: readonly ServiceAddresses[];
  /**
   * The topologies that the project's options may start in addition to the Compose services. A topology is
   * listed if a Redis service could not be emulated, and the emulated services do not form that topology.
   */
  readonly missingTopologies: readonly ('cluster' | 'sentinel')[];
  /** The full report of which services are started and which are skipped. */
  readonly report: string;
  /** The part of the report that is printed without --verbose. */
  readonly warnings: string | null;
  /** The report without the warnings. It is printed after a failure. */
  readonly details: string;
  /** The line of the run's summary that names the replaced services. */
  readonly usage: string;
}

const USUAL_PORT = 6379;
const USUAL_ADDRESS = `localhost:${USUAL_PORT}`;
const ANNOUNCES = /announce-(ip|port|tls-port|hostnames?)$|^cluster-preferred-endpoint-type$/;
const CONNECT_CALLS = {
  server: 'connectServer()',
  cluster: 'connectCluster()',
  sentinel: 'connectSentinel()',
};
/** The kinds of deployments, in the order in which the launcher starts them. */
const KINDS = ['server', 'cluster', 'sentinel'];

/**
 * Converts Compose files to the launcher's options. Each file overrides those before it.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export async function readCompose(
  files: readonly string[],
  environment = process.env,
): Promise<ComposeSetup> {
  const call = `run ${files.map((one) => `--compose ${escapeControlCharacters(one)}`).join(' ')}`;
  const file = files.join(' and ');
  const paths = files.map((one) => resolve(one));
  const reading = new Reading();
  try {
    const all = new DeclaredProject(paths, (name) => ownValue(environment, name)).services;
    for (const declared of all) await reading.add(declared, all);
  } catch (error) {
    if (!(error instanceof UnsupportedContainer)) throw error;
    throwInvalidArgument(
      call,
      `${error.message}. Give the path of a Compose file that "docker compose config" accepts`,
    );
  }
  const rank = ({ kind, nodes }: ServerGroup): number =>
    2 * KINDS.indexOf(kind) + Number(!nodes[0].published.includes(USUAL_PORT));
  const groups = groupServers(reading.servers, reading.creations[0], reading.addedNodes, (server, why) => {
    reading.skip(server.service, why);
    // With `network_mode: service:NAME`, the skipped server's ports are published by the service NAME. Make
    // those addresses unreachable too.
    if (server.networkOwner !== server.service.name) reading.unreachable.push(...addressesOf(server));
  }).sort((one, other) => rank(one) - rank(other));
  if (groups.length === 0)
    throw new RedisTestClusterError(
      'INVALID_ARGUMENT',
      `${call}: it has no Redis service that can be started. Remove the flag, and set the nodes in "redisTestCluster" in package.json.${indented(reading.skipped)}`,
    );
  const seats = groups.flatMap(({ kind, nodes, sentinels }, deployment) =>
    [...nodes, ...sentinels].map((server, member) => ({
      deployment,
      member,
      topology: kind,
      addresses: addressesOf(server),
    })),
  );
  const names = groups.flatMap(({ nodes, sentinels }) =>
    [...nodes, ...sentinels].map(({ service }) => service.name),
  );
  const taken = new Set(seats.flatMap(({ addresses }) => addresses));
  // `addresses` is set explicitly, so that only the first server gets the default addresses such as port
  // 6379.
  const ofKind = (kind: ServerGroup['kind']) =>
    groups.flatMap((one) => (one.kind === kind ? { ...one.options, addresses: [] } : []));
  const [[cluster], [sentinel]] = [ofKind('cluster'), ofKind('sentinel')];
  const unreachable = reading.unreachable.filter((address) => !taken.has(address));
  const isClusterCreated = reading.creations.length > 0;
  const guesses = isClusterCreated ? [] : groups.flatMap(guessedTopologyWarning);
  const warnings = [...reading.skipped, ...guesses, ...warningsOf(groups), ...overrideNotesOf(files)];
  const notes = notesOf(groups, isClusterCreated);
  if (!taken.has(USUAL_ADDRESS) && !unreachable.includes(USUAL_ADDRESS)) {
    // No service is published at localhost:6379, so refuse connections there, as under Docker. The exception
    // is a file that publishes no ports at all. Its tests are meant to run in a container, where localhost
    // may be the network of a Redis service.
    const publishes = reading.servers.some(({ service }) => service.isOnHost || service.ports.length > 0);
    if (publishes) unreachable.push(USUAL_ADDRESS);
    const result = publishes
      ? 'so it refuses connections unless the option addresses lists it'
      : `but here it leads to ${escapeControlCharacters(names[0] ?? '')}, unless the option unreachable or passThrough lists it`;
    notes.push(`No server is published at ${USUAL_ADDRESS}, ${result}.`);
  }
  return {
    options: {
      servers: ofKind('server'),
      ...(cluster && { cluster }),
      ...(sentinel && { sentinel }),
      unreachable,
    },
    seats,
    missingTopologies: (['cluster', 'sentinel'] as const).filter(
      (kind) => reading.hasSkippedRedis && ofKind(kind).length === 0,
    ),
    usage: escapeControlCharacters(
      `stand-ins were used for the services ${[...new Set(names)].join(', ')} of ${file}.`,
    ),
    report: `from ${escapeControlCharacters(file)}:${indented([...groups.flatMap(linesOf), ...warnings, ...notes])}`,
    warnings: warnings.length === 0 ? null : `from ${escapeControlCharacters(file)}:${indented(warnings)}`,
    details: `from ${escapeControlCharacters(file)}:${indented([...groups.flatMap(linesOf), ...notes])}`,
  };
}

class Reading {
  readonly servers: ComposedServer[] = [];
  readonly unreachable: string[] = [];
  readonly creations: ClusterCreation[] = [];
  readonly addedNodes: (HostPortPair | null)[] = [];
  readonly #others: string[] = [];
  readonly #causes = new Map<string, string>();

  get hasSkippedRedis(): boolean {
    return this.#causes.size > 0;
  }

  get skipped(): string[] {
    const others = this.#others.map(escapeControlCharacters).join(', ');
    return [
      ...[...this.#causes].map(([name, why]) => `skipped ${escapeControlCharacters(name)}, because ${why}.`),
      ...(others === ''
        ? []
        : [
            `skipped ${others}, which ${this.#others.length === 1 ? 'is not a Redis server' : 'are not Redis servers'}.`,
          ]),
    ];
  }

  async add(declared: DeclaredService, all: readonly DeclaredService[]): Promise<void> {
    let service: Service | undefined;
    try {
      service = new Service(declared);
      const dockerfile = dockerfileOf(service);
      const reference = dockerfile?.base ?? service.text('image') ?? '';
      const image = imageOf(reference);
      if (image === null && !mayBeRedis(service)) return void this.#others.push(service.name);
      // Without the variable, the empty profile is active.
      const active = (declared.project.lookUp('COMPOSE_PROFILES') ?? '').split(',').map((one) => one.trim());
      const { profiles } = service;
      if (profiles.length > 0 && !active.some((one) => one === '*' || profiles.includes(one)))
        throw new UnsupportedContainer(
          `its profile ${describeValue(profiles[0])} is not in COMPOSE_PROFILES`,
        );
      assertSpelling(service.keys, SERVICE_KEYS);
      service.assertForms();
      this.addedNodes.push(...addedNodesIn(service));
      const creation = clusterCreationIn(service, image);
      // The image grokzen/redis-cluster forms a cluster from the nodes in its own container. Do not record
      // that cluster yet, because the checks below may still skip the service.
      const joinsOwnNodes = image?.kind === 'grokzen' && creation?.by === null;
      if (creation !== null && !joinsOwnNodes) this.creations.push(creation);
      if (creation?.isAllItDoes) return void this.#causes.set(service.name, 'it only creates a cluster');
      if (service.has('build') && dockerfile === null)
        throw new UnsupportedContainer('it is built from a Dockerfile');
      if (reference === '') throw new UnsupportedContainer('it names no image');
      if (image === null)
        throw new UnsupportedContainer(
          `its image ${describeValue(reference)} is none of those that have a stand-in`,
        );
      const servers = await serversOf(service, image, dockerfile, networkOwnerOf(service, all));
      for (const port of servers.flatMap(({ published }) => published)) {
        const other = this.servers.find(({ published }) => published.includes(port));
        if (other !== undefined)
          throw new UnsupportedContainer(
            `${escapeControlCharacters(other.service.name)} has published port ${port} already`,
          );
      }
      this.servers.push(...servers);
      if (joinsOwnNodes) this.creations.push(creation);
    } catch (error) {
      if (!(error instanceof UnsupportedContainer)) throw error;
      this.skip(service ?? declared, error.message);
    }
  }

  /** Records a skipped service, and makes its addresses unreachable so that they lead to no other server. */
  skip(service: Service | DeclaredService, why: string): void {
    const unset = service instanceof Service ? [...service.unset].join(', ') : '';
    this.#causes.set(service.name, unset === '' ? why : `${why} (no value is set for ${unset})`);
    try {
      if (!(service instanceof Service)) return;
      // Without a Redis image, only the usual Redis ports are blocked, because the service may be a web
      // server.
      const isRedis = imageOf(service.text('image') ?? '') !== null;
      const ports = service.ports.filter(({ container }) => isRedis || container % 10_000 === USUAL_PORT);
      this.unreachable.push(...ports.map(({ host }) => `localhost:${host}`));
      for (const port of [USUAL_PORT, SENTINEL_PORT])
        this.unreachable.push(...service.hosts.map((host) => `${host}:${port}`));
    } catch (error) {
      if (!(error instanceof UnsupportedContainer)) throw error;
    }
  }
}

/** Returns the Dockerfile of a service if its base is a supported Redis image, and otherwise null. */
function dockerfileOf(service: Service): Dockerfile | null {
  try {
    const { build } = service;
    const dockerfile = build && new Dockerfile(build);
    return imageOf(dockerfile?.base ?? '') === null ? null : dockerfile;
  } catch (error) {
    // An unreadable build is ignored, because most builds are of the application, whose variables may be
    // unset.
    if (error instanceof UnsupportedContainer) return null;
    throw error;
  }
}

/** Guesses whether a service without a known image is a Redis server, and not a tool such as RedisInsight. */
function mayBeRedis(service: Service): boolean {
  const names = `${service.name} ${service.text('image') ?? ''}`;
  return (
    (/redis|valkey|sentinel|keydb|dragonfly/i.test(names) ||
      (service.has('build') && publishesRedisPort(service))) &&
    !/insight|commander|exporter|admin|gui|\bui\b/i.test(names)
  );
}

function publishesRedisPort(service: Service): boolean {
  try {
    return service.ports.some(({ container }) => container % 10_000 === USUAL_PORT);
  } catch (error) {
    if (error instanceof UnsupportedContainer) return false;
    throw error;
  }
}

function addressesOf({ published, hosts, ports }: ComposedServer): string[] {
  return [
    ...published.map((port) => `localhost:${port}`),
    ...hosts.flatMap((host) => ports.map((port) => `${host}:${port}`)),
  ];
}

function linesOf({ kind, nodes, sentinels, options }: ServerGroup): string[] {
  const [first] = nodes;
  const { name = '', masters = 1 } = options as { name?: string; masters?: number };
  const features = [
    first.modules.length > 0 && 'modules',
    Boolean(options.config?.['requirepass']) && 'a password',
  ].filter(Boolean);
  const release =
    releaseTitleOf(first.image.version) + (features.length > 0 ? ` with ${features.join(' and ')}` : '');
  return [...nodes, ...sentinels].map((server, index) => {
    const ofCluster = `a ${index < masters ? 'master' : 'replica'} of the cluster`;
    const follower =
      server.role === 'sentinel'
        ? `a Sentinel of ${describeValue(name)}`
        : `a replica of ${first.service.name}`;
    const role =
      kind === 'cluster'
        ? `${ofCluster}${index === 0 ? `, ${release}` : ''}`
        : index === 0
          ? release
          : follower;
    const addresses = addressesOf(server).join(', ');
    return escapeControlCharacters(
      `took ${server.service.name}: ${role}${addresses === '' ? '' : `, at ${addresses}`}.`,
    );
  });
}

/** Returns warnings about mistakes in the Compose file, and about settings that the nodes do not apply. */
function warningsOf(groups: readonly ServerGroup[]): string[] {
  const notes = groups.flatMap((group) => {
    const members = [...group.nodes, ...group.sentinels];
    const [first] = group.nodes;
    const differences = differingDirectives(group);
    if (members.some(({ image }) => image.version !== first.image.version))
      differences.unshift('the release');
    const monitors =
      group.sentinels[0]?.lines.filter(({ args }) => args[0]?.toLowerCase() === 'monitor') ?? [];
    const { quorum } = group.options as { quorum?: number };
    const isPromotable =
      group.kind === 'sentinel' || (group.kind === 'cluster' && Number(group.options.replicas) > 0);
    const seeded = group.nodes.filter(({ dataFiles }) => dataFiles.length > 0);
    const lockedOut = group.nodes.filter(
      (one) => group.nodes.length > 1 && !acceptsLogin(first, ...replicationLoginOf(one)),
    );
    return [
      first.image.notice,
      isPromotable &&
        lockedOut.length > 0 &&
        `${namesOf(lockedOut)} can replicate here, but not under Docker, for lack of the right masterauth.`,
      differences.length > 0 &&
        `The members of the group of ${first.service.name} share the settings of its first node${group.sentinels.length > 0 ? ' and its first Sentinel' : ''}, so their own are not applied: ${differences.join(', ')}.`,
      seeded.length > 0 &&
        `These data files of ${namesOf(seeded)} are not loaded: ${[...new Set(seeded.flatMap(({ dataFiles }) => dataFiles))].join(', ')}. To seed the nodes from an RDB file, call restore(await readSnapshot(file)) on the handle from ${CONNECT_CALLS[group.kind]}.`,
      monitors.length > 1 && 'The Sentinels monitor only the first of their primaries.',
      Number(monitors[0]?.args[4]) > Number(quorum) &&
        `The quorum is lowered to ${quorum}, the number of Sentinels.`,
      ...members.flatMap(({ service, published, values, ignoredArguments }) => [
        ignoredArguments.length > 0 &&
          `These module arguments of ${service.name} have no effect: ${ignoredArguments.join(', ')}.`,
        values.unixsocket !== '' &&
          `${service.name} has no Unix socket. To lead Node.js clients from its path to the first server, list that path in the option addresses.`,
        published.length === 0 &&
          service.ports.length > 0 &&
          `${service.name} publishes no port at which its server listens.`,
        ...service.warnings,
        ...[...service.unset].map((name) => `The variable ${name} has no value, so it is empty.`),
      ]),
    ];
  });
  return distinct(notes);
}

/** Returns notes on the differences from Docker that need no action from the user. */
function notesOf(groups: readonly ServerGroup[], isClusterCreated: boolean): string[] {
  const notes = groups.flatMap((group) => {
    const members = [...group.nodes, ...group.sentinels];
    const announced = members.flatMap(({ lines }) =>
      lines.flatMap(({ name, args }) =>
        [name === 'sentinel' ? `${name} ${args[0]}` : name].filter((one) => ANNOUNCES.test(one)),
      ),
    );
    return [
      group.kind === 'cluster' &&
        !isClusterCreated &&
        'No service is seen to create the cluster. It is formed here, but under Docker it has no slots until something creates it.',
      announced.length > 0 &&
        `The nodes announce addresses that clients can reach, in place of their ${[...new Set(announced)].join(', ')}.`,
      ...members.flatMap(({ service, hasTls, isDaemon }) => [
        isDaemon && `What the script of ${service.name} does after the start of its server is not run.`,
        hasTls &&
          `${service.name} has no TLS. The TLS connections of Node.js clients reach it all the same, and so do plain ones.`,
      ]),
    ];
  });
  const ignored = new Set(
    groups
      .flatMap(({ nodes, sentinels }) => [...nodes, ...sentinels])
      .flatMap(({ service, networkOwner }) =>
        service.ignored.filter((key) => key !== 'network_mode' || networkOwner === service.name),
      ),
  );
  if (ignored.size > 0) notes.push(`These keys have no effect: ${[...ignored].join(', ')}.`);
  return distinct(notes);
}

function distinct(notes: readonly unknown[]): string[] {
  return [...new Set(notes.filter((note) => typeof note === 'string'))].map(escapeControlCharacters);
}

/** Returns the override files, such as compose.override.yml, that Compose applies unless it is given -f. */
export function overrideFilesOf(file: string): string[] {
  return ['yml', 'yaml']
    .map((ending) => file.replace(/(?<=compose\.)ya?ml$/, `override.${ending}`))
    .filter((other) => other !== file && existsSync(other));
}

function overrideNotesOf([file = '', ...others]: readonly string[]): string[] {
  const unread = others.length === 0 ? overrideFilesOf(file).map(escapeControlCharacters) : [];
  return unread.map((other) => `${other} is not read. To apply it, add --compose ${other}.`);
}

function namesOf(servers: readonly ComposedServer[]): string {
  return [...new Set(servers.map(({ service }) => service.name))].join(', ');
}

function indented(lines: readonly string[]): string {
  return lines.map((line) => `\n  ${line}`).join('');
}
