/** Shorthands for the most common key specs. https://redis.io/docs/latest/develop/reference/key-specs/ */
import type { KeySpec, KeySpecFlag } from './command-metadata.js';

/** A single key at argv[index]. */
export function oneKey(index: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginSearch: { index }, findKeys: { lastKey: 0, step: 1, limit: 0 } };
}

/** Every `step`-th argument is a key, starting at argv[1]. */
export function allKeys(step: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginSearch: { index: 1 }, findKeys: { lastKey: -1, step, limit: 0 } };
}

/** Every argument from argv[index] on is a key. */
export function keysFrom(index: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginSearch: { index }, findKeys: { lastKey: -1, step: 1, limit: 0 } };
}

/** A numkeys argument at argv[index], followed by the keys. */
export function keysByCount(index: number, ...flags: KeySpecFlag[]): KeySpec {
  return { flags, beginSearch: { index }, findKeys: { keyNumIndex: 0, firstKey: 1, step: 1 } };
}
