/** The keys that a command uses without naming them: those that a script derives, and those that a pattern stands for. */
import type { ByteString } from '../server/resp/byte-string.js';
import { globMatches } from '../server/structures/glob.js';
import type { KeyGlob, TracedCommand } from './trace.js';

const USES_ALL =
  /^(?:DBSIZE|RANDOMKEY|FLUSHDB|FLUSHALL|SWAPDB|FT\.(?:SEARCH|AGGREGATE|HYBRID|PROFILE|TAGVALS|DROP(?:INDEX)?)|TS\.(?:M(?:REV)?RANGE|MGET|QUERYINDEX))$/;

/**
 * Records the keys, channels and patterns that a command uses besides its declared keys, such as a key whose
 * name a script builds.
 * @param keys the keys of the executed call, which is the command itself or one inside its script or
 * transaction.
 */
export function recordUndeclaredKeys(
  tracedCommand: TracedCommand,
  { name, argv, isWrite }: { name: string; argv: readonly ByteString[]; isWrite: boolean },
  keys: readonly ByteString[],
): void {
  const channels = /^(?:UN)?SUBSCRIBE$/.test(name)
    ? argv.slice(1)
    : name === 'PUBLISH'
      ? argv.slice(1, 2)
      : [];
  const used = [...keys, ...channels];
  if (used.length > 0) {
    const named = namedKeysOf(tracedCommand);
    for (const key of used) if (!named.has(key)) tracedCommand.derivedKeys.add(key);
  }
  // SORT only reads the keys of its BY and GET patterns, even with STORE.
  const writes = isWrite && name !== 'SORT';
  for (const glob of globsOf(name, argv))
    if (!tracedCommand.patterns.some((one) => one.glob === glob && one.writes === writes))
      tracedCommand.patterns.push({ glob, writes, isForChannels: name.endsWith('SUBSCRIBE') });
}

const namedKeys = new WeakMap<TracedCommand, ReadonlySet<ByteString>>();

function namedKeysOf(tracedCommand: TracedCommand): ReadonlySet<ByteString> {
  const keys = namedKeys.get(tracedCommand) ?? new Set(tracedCommand.keys);
  namedKeys.set(tracedCommand, keys);
  return keys;
}

function globsOf(name: string, argv: readonly ByteString[]): ByteString[] {
  const after = (option: RegExp): ByteString[] =>
    argv.filter((_, index) => index > 2 && option.test(argv[index - 1] as ByteString));
  if (name === 'KEYS') return argv.slice(1);
  if (name.endsWith('UNSUBSCRIBE') && argv.length === 1) return ['*'];
  if (name === 'PSUBSCRIBE' || name === 'PUNSUBSCRIBE')
    return argv.slice(1).flatMap((glob) => [glob, ...notifiedKeysOf(glob)]);
  if (name === 'SUBSCRIBE' || name === 'UNSUBSCRIBE')
    return argv.slice(1).flatMap((channel) => notifiedKeysOf(channel.replace(/[*?[\\]/g, '\\$&')));
  if (name === 'SCAN') return [after(/^match$/i).at(-1) ?? '*'];
  if (name === 'SORT' || name === 'SORT_RO')
    return after(/^(?:by|get)$/i)
      .filter((pattern) => pattern.includes('*'))
      .map((pattern) => pattern.replace(/(\*.*?)->.+/s, '$1').replace(/[?[\\]/g, '\\$&'));
  return USES_ALL.test(name) ? ['*'] : [];
}

/** The keys whose changes cause a keyspace notification on these channels. */
function notifiedKeysOf(glob: ByteString): ByteString[] {
  if (!/^__(?:sub)?key/.test(glob)) return [];
  return [/^__keyspace@[^:]*:(.*)/s.exec(glob)?.[1] ?? '*'];
}

export function hasUndeclaredKeys({ derivedKeys, patterns }: TracedCommand): boolean {
  return derivedKeys.size > 0 || patterns.length > 0;
}

/**
 * Returns the glob patterns of the command `one` that match `key`, which the command `other` uses. Channel
 * patterns match across shards. Key patterns match only if both commands are on the same shard.
 */
export function patternsMatchingKey(one: TracedCommand, other: TracedCommand, key: ByteString): KeyGlob[] {
  return one.patterns.filter(
    ({ glob, isForChannels }) => (isForChannels || one.shard === other.shard) && globMatches(glob, key),
  );
}

/** Whether two executed commands used the same key, and at least one of them did not name it. */
export function sharesUndeclaredKey(one: TracedCommand, other: TracedCommand): boolean {
  return reaches(one, other) || reaches(other, one);
}

function reaches(one: TracedCommand, other: TracedCommand): boolean {
  if (!hasUndeclaredKeys(one)) return false;
  const isUsed = (key: ByteString): boolean =>
    one.derivedKeys.has(key) || patternsMatchingKey(one, other, key).length > 0;
  return (
    other.keys.some(isUsed) ||
    [...other.derivedKeys].some(isUsed) ||
    (one.shard === other.shard && one.patterns.some(({ writes }) => writes) && other.patterns.length > 0)
  );
}
