/** Reads the release, nodes and commands of a running cluster from one of its seeds. */

import type { ConnectionOptions } from 'node:tls';
import type { AttachPermission } from '../../../api/capabilities.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { commandTableOf } from '../../../server/modules/command-table.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { toByteString } from '../../../server/resp/byte-string.js';
import { nearestRelease } from '../process/engine.js';
import { withRealTimeout } from '../process/real-time.js';
import { CommandConnection, infoField, type ServerReply } from '../process/server-commands.js';
import { clusterMemberLines } from '../process/server-view.js';
import { type CommandCatalog, catalogOfReply, catalogOfTable } from './command-guard.js';
import { type Address, type AnnouncedAddress, tlsOptionsForHosts } from './node-endpoint.js';

export interface AttachSettings {
  readonly seeds: readonly Address[];
  /** The arguments of AUTH; empty: no login. */
  readonly login: readonly string[];
  readonly tls: ConnectionOptions | null;
  /** Maps the address that a node announces to the one at which it can be reached. */
  translate(announced: Address): Address;
  readonly allowed: ReadonlySet<AttachPermission>;
  readonly host: string;
}

export interface DiscoveredNode extends AnnouncedAddress {
  readonly id: string;
  /** This node's view of the cluster, in the format of nodes.conf. */
  readonly nodesConf: string;
}

export interface DiscoveredCluster {
  readonly version: RedisVersion;
  readonly nodeTimeoutMs: number;
  readonly catalog: CommandCatalog;
  readonly seed: Address;
  readonly prefersHostnames: boolean;
  /** All nodes: the masters in the order of their slots, then their replicas. */
  readonly nodes: readonly DiscoveredNode[];
}

const DEFAULT_NODE_TIMEOUT_MS = 15_000;
/** Real time that a seed has to answer. */
const SEED_TIMEOUT_MS = 3000;

/**
 * Reads the cluster's description from the first seed that replies.
 * @throws RedisTestClusterError START_FAILED with the error of each seed.
 */
export async function discoverCluster(options: AttachSettings): Promise<DiscoveredCluster> {
  const problems: string[] = [];
  for (const seed of options.seeds) {
    const commands = new CommandConnection(
      { ...seed, tls: tlsOptionsForHosts(options.tls, [seed.host]) },
      options.login.map(toByteString),
    );
    try {
      return await ask(commands, seed);
    } catch (error) {
      problems.push(`${seed.host}:${seed.port}: ${(error as Error).message}`);
    } finally {
      commands.close();
    }
  }
  throw new RedisTestClusterError(
    'START_FAILED',
    `attachCluster(): cannot attach to any seed. ${problems.join('; ')}`,
  );
}

async function ask(commands: CommandConnection, seed: Address): Promise<DiscoveredCluster> {
  const run = async (limitMs: number, ...lines: string[]): Promise<ServerReply[]> => {
    const replies = await withRealTimeout(
      limitMs,
      Promise.all(lines.map((line) => commands.run(...line.split(' ')))),
    );
    if (replies === undefined) throw new Error(`no reply within ${limitMs / 1000} s`);
    return replies;
  };
  const [server] = await run(SEED_TIMEOUT_MS, 'INFO server');
  const info = textOf(commands.loginError ?? server);
  const valkey = infoField(info, 'valkey_version');
  const version = nearestRelease(
    valkey === '' ? 'redis' : 'valkey',
    valkey || infoField(info, 'redis_version'),
  );
  const [members, slots, timeout, known] = await run(
    5 * SEED_TIMEOUT_MS,
    'CLUSTER NODES',
    'CLUSTER SLOTS',
    'CONFIG GET cluster-node-timeout',
    'COMMAND',
  );
  const nodes = listedNodes(textOf(members), seed);
  const endpoint = (slots as ServerReply[][][] | null)?.[0]?.[2]?.[0];
  return {
    version,
    seed,
    nodes,
    prefersHostnames: nodes.some(({ hostname }) => hostname !== '' && hostname === endpoint),
    // Assume the default node timeout if CONFIG GET failed, as it does on managed services.
    nodeTimeoutMs: (Array.isArray(timeout) && Number(timeout[1])) || DEFAULT_NODE_TIMEOUT_MS,
    catalog: Array.isArray(known) ? catalogOfReply(known) : catalogOfTable(commandTableOf(version)),
  };
}

/**
 * Returns a string reply.
 * @throws Error for any other reply, with a remedy if the reply suggests one.
 */
function textOf(reply: ServerReply | undefined): string {
  if (typeof reply === 'string') return reply;
  const text = reply instanceof Error ? reply.message : 'the reply is not that of a Redis server';
  if (text.startsWith('NOAUTH')) throw new Error(`${text} Pass a password to attachCluster()`);
  if (text.startsWith('NOPERM'))
    throw new Error(`${text}; the user needs +info +cluster|nodes +cluster|info +cluster|slots +ping`);
  throw new Error(text);
}

interface Line {
  readonly id: string;
  readonly address: AnnouncedAddress;
  readonly master: string;
  readonly firstSlot: number;
}

function listedNodes(text: string, seed: Address): DiscoveredNode[] {
  const lines = clusterMemberLines(text).map((line) => lineOf(line, seed));
  const masters = lines
    .filter(({ master }) => master === '-')
    .sort((one, other) => one.firstSlot - other.firstSlot);
  const place = new Map(masters.map(({ id }, index) => [id, index]));
  const replicas = lines
    .filter(({ master }) => master !== '-')
    .sort((one, other) => (place.get(one.master) ?? 0) - (place.get(other.master) ?? 0));
  return [...masters, ...replicas].map(({ id, address }) => ({
    id,
    ...address,
    nodesConf: nodesConfFor(id, text),
  }));
}

/**
 * Parses a line of CLUSTER NODES: `id ip:port@busPort,hostname flags master ping pong epoch link slots...`
 */
function lineOf(line: string, seed: Address): Line {
  const [id = '', where = '', flags = '', master = '-', , , , , ...slots] = line.split(' ');
  const [, ip = '', port = '', name = ''] = /^(.*):(\d+)@\d+(?:,([^,]*))?/.exec(where) ?? [];
  const host = ip || name || seed.host;
  return {
    id,
    // Use the seed's address for a node that lists itself without an IP address, as it does until it meets
    // another.
    address: {
      ...(flags.includes('myself') && ip === '' ? seed : { host, port: Number(port) }),
      hostname: name,
    },
    master,
    firstSlot: Number.parseInt(slots.find((slot) => /^\d/.test(slot)) ?? '16384', 10),
  };
}

/** Rewrites CLUSTER NODES as the view of another node. */
function nodesConfFor(id: string, text: string): string {
  const own = clusterMemberLines(text).map((line) => {
    const [first = '', where = '', flags = '', ...rest] = line.split(' ');
    const plain = flags.replace('myself,', '');
    // Migrating and importing slots are dropped, because they apply only to the seed node.
    const known = rest.filter((word) => !word.startsWith('['));
    return [first, where, first === id ? `myself,${plain}` : plain, ...known].join(' ');
  });
  return `${own.join('\n')}\nvars currentEpoch 0 lastVoteEpoch 0\n`;
}
