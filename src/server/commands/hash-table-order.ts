/**
 * The iteration order of hash tables. In Redis it depends on a random seed. Ours keep insertion order, so the option `strict`
 * scrambles what is read.
 */

import type { KeyScanOrder } from '../keyspace/slot-index.js';
import type { HashValue } from '../keyspace/values/hash-value.js';
import type { SetValue } from '../keyspace/values/set-value.js';
import { perRelease, since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import {
  DEFAULT_SCAN_ORDER,
  itemsAt,
  type ScanOrder,
  scanHash,
  sortByHash,
} from '../structures/scan-index.js';
import type { CommandContext } from './context.js';

/**
 * Scrambles items like a hash table. The order depends only on their names and the seed, so HKEYS and HVALS agree, and no
 * random number is consumed.
 */
export function inHashTableOrder<Item extends ByteString | { readonly id: string }>(
  { node: { hashSeed, hasOwnScanOrder } }: CommandContext,
  items: readonly Item[],
): Item[] {
  if (hashSeed === null || items.length < 2) return items as Item[];
  const names = items.map((item) => (typeof item === 'string' ? item : item.id));
  if (hasOwnScanOrder) return itemsAt(items, sortByHash(names, hashSeed).indexes);
  // The order in explore() is slower to compute, but must never change: stored replay strings name keys that come from it.
  const seeded = names.map((name) => `${hashSeed} ${name}`);
  return itemsAt(items, sortByHash(seeded, 0).indexes);
}

/** @param names members or fields of the value. An intset or a listpack keeps its order, as in Redis. */
export function inEncodingOrder(
  context: CommandContext,
  value: SetValue | HashValue,
  names: ByteString[],
): ByteString[] {
  return value.encoding === 'hashtable' ? inHashTableOrder(context, names) : names;
}

/**
 * Redis ends a page of SCAN only at the end of a bucket, so with `strict` about half of the pages exceed COUNT by
 * one or two.
 */
export function scanPageSize({ node }: CommandContext, cursor: number, count: number): number {
  const { samplingSeed = null } = node.keyspace.host;
  return samplingSeed === null ? count : count + Math.max(0, (scanHash(`${samplingSeed} ${cursor}`) % 4) - 1);
}

/** Valkey 8.1 and later keep up to seven entries in one bucket, and a page never ends within a bucket. */
const bucketSize = perRelease(1, [since({ valkey: '8.1' }), 7]);
const hasTablePerSlot = since({ redis: '7.4.0', valkey: '8.0.0' });

/**
 * The order of HSCAN, SSCAN and ZSCAN. With `hasOwnScanOrder` it comes from the run id, because Redis seeds its hash function
 * at each start.
 */
export function scanOrder({ node }: CommandContext, seedText = node.runId): ScanOrder {
  if (!node.hasOwnScanOrder) return DEFAULT_SCAN_ORDER;
  return { seed: scanHash(seedText), bucketSize: bucketSize(node.version) };
}

/** The order of SCAN and CLUSTERSCAN. Valkey's `hash-seed` fixes this order, but not that of HSCAN, SSCAN and ZSCAN. */
export function keyScanOrder(context: CommandContext): KeyScanOrder {
  const { hasOwnScanOrder, config, runId, cluster, version } = context.node;
  if (!hasOwnScanOrder) return DEFAULT_SCAN_ORDER;
  return {
    ...scanOrder(context, config.values['hash-seed'] || runId),
    isOneTable: cluster === null || !hasTablePerSlot(version),
  };
}

export function membersOf(context: CommandContext, set: SetValue): ByteString[] {
  return inEncodingOrder(context, set, set.toArray());
}
