/**
 * Finds the keys of a command. Routing and client tracking mostly do it as Redis did before it had key specs
 * (getKeysFromCommand in db.c); ACL rules and COMMAND GETKEYS look at the key specs first, see key-references.ts.
 */

import type { ByteString } from '../resp/byte-string.js';
import { parseInteger } from '../resp/integer.js';
import type { CommandMetadata, KeySpec } from './command-metadata.js';
import { keywordAt } from './keywords.js';

const NONE: readonly number[] = [];

/** Returns the positions of keys and shard channels in argv. Malformed arguments may give none. */
export type KeyFinder = (argv: readonly ByteString[]) => readonly number[];

export function keyFinderOf({ keyPositions, channelPositions, keySpecs = [] }: CommandMetadata): KeyFinder {
  const own = keyPositions ?? channelPositions;
  if (own !== undefined) return own;
  if (keySpecs.some(isCounted)) return (argv) => countedKeyPositions(keySpecs, argv);
  const range = keyRangeOf(keySpecs);
  return (argv) => positionsInRange(range, argv);
}

function isCounted({ findKeys }: KeySpec): boolean {
  return typeof findKeys !== 'string' && 'keyNumIndex' in findKeys;
}

/** Keys that follow a numkeys argument, which is parsed like atoi (genericGetKeys). */
export function countedKeyPositions(
  specs: readonly KeySpec[],
  argv: readonly ByteString[],
): readonly number[] {
  const counted = specs.find(isCounted);
  if (counted === undefined || typeof counted.beginSearch === 'string' || !('index' in counted.beginSearch))
    return NONE;
  const countPosition = counted.beginSearch.index;
  const count = Number.parseInt(argv[countPosition] ?? '', 10);
  const first = countPosition + 1;
  const { findKeys } = counted;
  const step = typeof findKeys === 'string' ? 1 : findKeys.step;
  if (!(count >= 1) || count * step > argv.length - first) return NONE;
  const positions: number[] = [];
  for (let position = first; position < first + count * step; position += step) positions.push(position);
  // Add the destination key of ZUNIONSTORE and the like.
  if (specs.length > 1) positions.push(1);
  return positions;
}

function positionsInRange({ first, last, step }: KeyRange, argv: readonly ByteString[]): readonly number[] {
  if (first === 0) return NONE;
  const end = last < 0 ? argv.length + last : last;
  if (end >= argv.length) return NONE;
  const positions: number[] = [];
  for (let position = first; position <= end; position += step) positions.push(position);
  return positions;
}

export interface KeyRange {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  /** Whether the command may have keys outside the range (the flag `movablekeys`). */
  readonly isMovable: boolean;
}

const NO_KEYS: KeyRange = { first: 0, last: 0, step: 0, isMovable: false };

/** First key, last key and step as they were before key specs came (populateCommandLegacyRangeSpec in server.c). */
export function keyRangeOf(specs: readonly KeySpec[]): KeyRange {
  const [only, ...others] = specs;
  if (only === undefined) return NO_KEYS;
  const onlyRange = others.length === 0 ? rangeOf(only) : null;
  if (onlyRange !== null) {
    return { ...onlyRange, isMovable: only.flags.includes('incomplete') };
  }
  let first = 0;
  let last = 0;
  let isMovable = false;
  for (const spec of specs) {
    const range = rangeOf(spec);
    if (range === null || range.step !== 1 || (last !== 0 && last !== range.first - 1)) {
      isMovable = true;
      continue;
    }
    if (spec.flags.includes('incomplete')) isMovable = true;
    first = first === 0 ? range.first : Math.min(first, range.first);
    // Compared as unsigned, so a negative (from the end) position is the greater one.
    last = range.last >>> 0 > last >>> 0 ? range.last : last;
  }
  return first === 0 ? { ...NO_KEYS, isMovable } : { first, last, step: 1, isMovable };
}

function rangeOf({ beginSearch, findKeys }: KeySpec): { first: number; last: number; step: number } | null {
  if (typeof beginSearch === 'string' || !('index' in beginSearch)) return null;
  if (typeof findKeys === 'string' || !('lastKey' in findKeys)) return null;
  const { lastKey, step } = findKeys;
  return { first: beginSearch.index, last: lastKey < 0 ? lastKey : beginSearch.index + lastKey, step };
}

/** Positions of the keys that one spec finds; null if the spec does not fit the arguments. */
export function positionsOfSpec(spec: KeySpec, argv: readonly ByteString[]): readonly number[] | null {
  const positions: number[] = [];
  return addPositions(spec, argv, positions) ? positions : null;
}

/**
 * Finds keys by the key specs alone. Since Redis 8.6, some commands are routed that way although they have their own getkeys
 * function.
 */
export function positionsOfSpecs(
  specs: readonly KeySpec[],
): (argv: readonly ByteString[]) => readonly number[] {
  return (argv) => {
    // A keyword that is the last argument finds no keys. If any other spec does not fit, the command has no keys at all.
    const found = specs.map((spec) => (isLastWord(spec, argv) ? NONE : positionsOfSpec(spec, argv)));
    return found.includes(null) ? NONE : found.flatMap((positions) => positions ?? NONE);
  };
}

function isLastWord(spec: KeySpec, argv: readonly ByteString[]): boolean {
  return (
    spec.beginSearch !== 'unknown' &&
    'keyword' in spec.beginSearch &&
    firstPosition(spec, argv) === argv.length
  );
}

/** @returns false if the spec does not fit the arguments. A missing keyword just finds no keys. */
function addPositions(spec: KeySpec, argv: readonly ByteString[], positions: number[]): boolean {
  const first = firstPosition(spec, argv);
  if (first <= 0) return spec.beginSearch !== 'unknown';
  if (first >= argv.length || spec.findKeys === 'unknown') return false;
  if ('lastKey' in spec.findKeys) {
    const { lastKey, step, limit } = spec.findKeys;
    let last: number;
    if (lastKey >= 0) {
      last = first + lastKey;
    } else if (limit === 0) {
      last = argv.length + lastKey;
    } else {
      // With a limit of n, the keys are the first 1/n of the remaining arguments (XREAD ... STREAMS keys ids).
      last = first + (Math.floor((argv.length - first) / limit) + lastKey);
    }
    if (last >= argv.length || last < first) return false;
    for (let position = first; position <= last; position += step) positions.push(position);
    return true;
  }
  const { keyNumIndex, firstKey, step } = spec.findKeys;
  const count = Number(parseInteger(argv[first + keyNumIndex] ?? ''));
  if (count < 1) return false;
  const start = first + firstKey;
  if (start + (count - 1) * step >= argv.length) return false;
  for (let key = 0; key < count; key++) positions.push(start + key * step);
  return true;
}

function firstPosition(spec: KeySpec, argv: readonly ByteString[]): number {
  if (spec.beginSearch === 'unknown') return -1;
  if ('index' in spec.beginSearch) return spec.beginSearch.index;
  const { keyword, startFrom } = spec.beginSearch;
  const wanted = keyword.toLowerCase();
  if (startFrom > 0) {
    for (let position = startFrom; position < argv.length; position++) {
      if (keywordAt(argv, position) === wanted) return position + 1;
    }
    return -1;
  }
  for (let position = argv.length + startFrom; position > 0; position--) {
    if (keywordAt(argv, position) === wanted) return position + 1;
  }
  return -1;
}
