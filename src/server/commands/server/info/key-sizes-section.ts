/** INFO keysizes, since Redis 8: for each type how many keys there are of each size, by powers of two. */
import type { Database } from '../../../keyspace/database.js';
import type { CommandContext } from '../../context.js';
import type { InfoLines } from './section.js';

const NAMES = [
  ['string', 'strings_sizes'],
  ['list', 'lists_items'],
  ['set', 'sets_items'],
  ['zset', 'zsets_items'],
  ['hash', 'hashes_items'],
] as const;

export function keySizesSection({ node }: CommandContext): InfoLines {
  return node.keyspace.databases.filter(({ size }) => size > 0).flatMap(distributionOf);
}

function distributionOf({ index, keySizes }: Database): InfoLines {
  return NAMES.flatMap(([type, name]) => {
    const bins = keySizes.of(type).map(([size, keys]) => `${withUnit(size)}=${keys}`);
    return bins.length === 0 ? [] : ([[`db${index}_distrib_${name}`, bins.join(',')]] as const);
  });
}

/** Formats a size like "512", "1K" or "2M". */
function withUnit(size: number): string {
  if (size < 1024) return String(size);
  const power = Math.floor(Math.log2(size) / 10);
  return `${size / 1024 ** power}${'KMG'[power - 1]}`;
}
