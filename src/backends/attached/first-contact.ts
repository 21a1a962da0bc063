/** What the seeds of a cluster that runs already tell of it. */

import type { ConnectionOptions } from 'node:tls';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { AttachPermission } from '../../protocol/capabilities.js';
import type { RedisVersion } from '../../releases/releases.js';
import { releaseOf } from '../process/engine.js';
import { ServerCommands, type ServerReply } from '../process/server-commands.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface AttachSettings {
  readonly seeds: readonly Address[];
  /** The arguments of AUTH; empty: no login. */
  readonly login: readonly string[];
  readonly tls: ConnectionOptions | null;
  /** From what a node announces to where it is. */
  translate(announced: Address): Address;
  readonly allowed: ReadonlySet<AttachPermission>;
  readonly host: string;
}

export interface ListedNode extends Address {
  readonly id: string;
  /** The cluster as that node would have it in its nodes.conf. */
  readonly nodesConf: string;
}

export interface Listing {
  readonly version: RedisVersion;
  readonly nodeTimeoutMs: number;
  /** Masters by their slots, then their replicas. */
  readonly nodes: readonly ListedNode[];
}

const DEFAULT_NODE_TIMEOUT_MS = 15_000;
/** Real time that a seed has to answer. */
const PATIENCE_MS = 3000;

/** Asks one seed after the other. @throws RedisTestClusterError START_FAILED with what each said. */
export async function firstContact(options: AttachSettings): Promise<Listing> {
  const problems: string[] = [];
  for (const seed of options.seeds) {
    const commands = new ServerCommands({ ...seed, tls: options.tls }, PATIENCE_MS);
    try {
      return await ask(commands, options, seed);
    } catch (error) {
      problems.push(`${seed.host}:${seed.port}: ${(error as Error).message}`);
    } finally {
      commands.close();
    }
  }
  throw new RedisTestClusterError(
    'START_FAILED',
    `attachCluster(): no seed answers as a node of a cluster; ${problems.join('; ')}`,
  );
}

async function ask(commands: ServerCommands, { login }: AttachSettings, seed: Address): Promise<Listing> {
  if (login.length > 0) textOf(await commands.run('AUTH', ...login));
  const nodes = textOf(await commands.run('CLUSTER', 'NODES'));
  const info = textOf(await commands.run('INFO', 'server'));
  const timeout = await commands.run('CONFIG', 'GET', 'cluster-node-timeout');
  const field = (name: string): string => new RegExp(`^${name}:(.*?)\\r?$`, 'm').exec(info)?.[1] ?? '';
  const valkey = field('valkey_version');
  return {
    version: releaseOf(valkey === '' ? 'redis' : 'valkey', valkey || field('redis_version')),
    // Clouds keep CONFIG for themselves.
    nodeTimeoutMs: (Array.isArray(timeout) && Number(timeout[1])) || DEFAULT_NODE_TIMEOUT_MS,
    nodes: listedNodes(nodes, seed),
  };
}

/** @throws Error with what to do, where the reply tells. */
function textOf(reply: ServerReply): string {
  if (typeof reply === 'string') return reply;
  const text = reply instanceof Error ? reply.message : 'it answers as no Redis does';
  if (text.startsWith('NOAUTH')) throw new Error(`${text} Give attachCluster() a password`);
  if (text.startsWith('NOPERM'))
    throw new Error(`${text}; the user needs +info +cluster|nodes +cluster|info +cluster|slots +ping`);
  throw new Error(text);
}

interface Line {
  readonly id: string;
  readonly address: Address;
  readonly flags: readonly string[];
  readonly master: string;
  readonly firstSlot: number;
}

function listedNodes(text: string, seed: Address): ListedNode[] {
  const lines = text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => lineOf(line, seed))
    .filter(({ flags }) => !flags.includes('noaddr') && !flags.includes('handshake'));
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

/** `id ip:port@busPort,hostname flags master ping pong epoch link slots...` */
function lineOf(line: string, seed: Address): Line {
  const [id = '', where = '', flags = '', master = '-', , , , , ...slots] = line.split(' ');
  const [, ip = '', port = '', name = ''] = /^(.*):(\d+)@\d+(?:,([^,]*))?/.exec(where) ?? [];
  const host = ip || name || seed.host;
  return {
    id,
    // A node that never met another one does not know its own address.
    address: flags.includes('myself') && ip === '' ? seed : { host, port: Number(port) },
    flags: flags.split(','),
    master,
    firstSlot: Number.parseInt(slots.find((slot) => /^\d/.test(slot)) ?? '16384', 10),
  };
}

/** The list as another node has it: it is «myself» there. */
function nodesConfFor(id: string, text: string): string {
  const lines = text
    .split('\n')
    .filter((line) => line !== '' && !/ (?:\S+,)?(?:handshake|noaddr)[, ]/.test(line));
  const own = lines.map((line) => {
    const [first = '', where = '', flags = '', ...rest] = line.split(' ');
    const plain = flags.replace('myself,', '');
    // Slots on their way are those of who was asked.
    const known = rest.filter((word) => !word.startsWith('['));
    return [first, where, first === id ? `myself,${plain}` : plain, ...known].join(' ');
  });
  return `${own.join('\n')}\nvars currentEpoch 0 lastVoteEpoch 0\n`;
}

/** A node that others told of, until it is asked itself. */
export function nodesConfOfNew({
  id,
  ip,
  port,
  busPort,
}: Pick<ClusterNode, 'id' | 'ip' | 'port' | 'busPort'>): string {
  return `${id} ${ip}:${port}@${busPort} myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n`;
}
