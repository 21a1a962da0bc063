/** Which scans are complete if their pages go to a master and its replica in turn. Real servers and our nodes share these expectations. */
import type { Redis } from 'ioredis';
import { expect } from 'vitest';
import { keyForSlot, type ServerOptions } from '../../../src/index.js';
import { client, cluster, server } from '../../interception/virtual-time/helpers.js';

export const numberedKeys = (length: number, prefix = 'n') =>
  Array.from({ length }, (_, index) => prefix + index);

const SMALL_SLOTS = numberedKeys(600).map((name, index) => `{${index % 200}}${name}`);
const ONE_SLOT = numberedKeys(600, '{tag}');

const SCANS = {
  'keys in their own slots': ['SCAN', 'SET % 1', numberedKeys(600).map((_, slot) => keyForSlot(slot))],
  'keys in small slots': ['SCAN', 'SET % 1', SMALL_SLOTS],
  'keys in one slot': ['SCAN', 'SET % 1', ONE_SLOT],
  CLUSTERSCAN: ['CLUSTERSCAN', 'SET % 1', ONE_SLOT],
  set: ['SSCAN key', 'SADD key %', numberedKeys(600)],
  hash: ['HSCAN key', 'HSET key % 1', numberedKeys(600)],
  'sorted set': ['ZSCAN key', 'ZADD key 1 %', numberedKeys(600)],
  intset: ['SSCAN key', 'SADD key %', numberedKeys(100, '')],
  'compact hash': ['HSCAN key', 'HSET key % 1', numberedKeys(100)],
  'compact sorted set': ['ZSCAN key', 'ZADD key 1 %', numberedKeys(100)],
} as const;

const COMPACT = ['intset', 'compact hash', 'compact sorted set'];
const KEYS = ['keys in their own slots', 'keys in small slots', 'keys in one slot'];
const HASH_SEED = { 'hash-seed': 'shared' };

export const DEPLOYMENTS = [
  { version: '7.2', kind: 'server', config: {}, complete: [] },
  { version: '7.2', kind: 'cluster', config: {}, complete: [] },
  { version: '8.8', kind: 'server', config: {}, complete: [] },
  { version: '8.8', kind: 'cluster', config: {}, complete: KEYS.slice(0, 1) },
  { version: 'valkey-9.1', kind: 'server', config: {}, complete: [] },
  { version: 'valkey-9.1', kind: 'cluster', config: {}, complete: KEYS.slice(0, 2) },
  { version: 'valkey-9.1', kind: 'server', config: HASH_SEED, complete: KEYS },
  { version: 'valkey-9.1', kind: 'cluster', config: HASH_SEED, complete: [...KEYS, 'CLUSTERSCAN'] },
] as const;

/** CLUSTERSCAN starts a slot again when it gets another node's cursor, so it may never end. */
const MAX_PAGES = 300;

async function scanInTurn(clients: readonly Redis[], line: string): Promise<Set<string>> {
  const [command = '', ...key] = line.split(' ');
  const seen = new Set<string>();
  let cursor = '0';
  for (let page = 0; page === 0 || (cursor !== '0' && page < MAX_PAGES); page++) {
    const reply = await clients[page % clients.length]!.call(command, ...key, cursor, 'COUNT', 7);
    const [next, items] = reply as [string, string[]];
    for (const item of items) seen.add(item);
    cursor = next;
  }
  return seen;
}

export async function checkScans(
  { version, kind, config, complete }: (typeof DEPLOYMENTS)[number],
  options: Pick<ServerOptions, 'engine' | 'version' | 'strict'>,
): Promise<void> {
  const common = { ...options, config, replicas: 1 };
  const nodes = await (kind === 'cluster' ? cluster({ ...common, masters: 1 }) : server(common));
  const [master, replica] = [client(nodes.replicas[0]!.master!), client(nodes.replicas[0]!)];
  if (kind === 'cluster') await replica.readonly();
  const found: string[] = [];
  for (const [title, [line, write, items]] of Object.entries(SCANS)) {
    if (line === 'CLUSTERSCAN' && (kind !== 'cluster' || version !== 'valkey-9.1')) continue;
    const writes = items.map((item) => ['call', ...write.replace('%', item).split(' ')]);
    await master.pipeline([['flushall'], ...writes, ['wait', 1, 0]]).exec();
    const isComplete = async (...clients: Redis[]) => {
      const seen = await scanInTurn(clients, line);
      return items.every((item) => seen.has(item));
    };
    expect(await isComplete(replica), `${title} on one node`).toBe(true);
    if (await isComplete(master, replica)) found.push(title);
  }
  expect(found).toEqual([...complete, ...COMPACT]);
}
