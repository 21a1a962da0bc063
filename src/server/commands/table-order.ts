/** Redis walks a hash table in an order that depends on a random seed. Ours keep insertion order, so `strict` scrambles what is read. */
import type { HashValue } from '../keyspace/values/hash-value.js';
import type { SetValue } from '../keyspace/values/set-value.js';
import type { ByteString } from '../resp/byte-string.js';
import { scanHash } from '../structures/scan-index.js';
import type { CommandContext } from './context.js';

/** The order depends only on the names and the seed, so HKEYS and HVALS agree, and no random number is used up. */
export function inTableOrder({ node: { hashSeed } }: CommandContext, names: ByteString[]): ByteString[] {
  if (hashSeed === null) return names;
  return names
    .map((name) => ({ name, hash: scanHash(`${hashSeed} ${name}`) }))
    .sort((one, other) => one.hash - other.hash)
    .map(({ name }) => name);
}

/** @param names members or fields of the value. An intset or a listpack keeps its order, as in Redis. */
export function inOrderOf(
  context: CommandContext,
  value: SetValue | HashValue,
  names: ByteString[],
): ByteString[] {
  return value.encoding === 'hashtable' ? inTableOrder(context, names) : names;
}

/** Redis ends a page of SCAN only at the end of a bucket, so with `strict: 'latest'` half of the pages exceed COUNT by one or two. */
export function pageSize({ node }: CommandContext, cursor: number, count: number): number {
  const { samplingSeed = null } = node.keyspace.host;
  return samplingSeed === null ? count : count + Math.max(0, (scanHash(`${samplingSeed} ${cursor}`) % 4) - 1);
}

export function membersOf(context: CommandContext, set: SetValue): ByteString[] {
  return inOrderOf(context, set, set.toArray());
}
