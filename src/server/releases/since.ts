/**
 * Declares which releases have a command or a behaviour:
 *
 * - `since: '6.2.0'`: from Redis 6.2 on, and in Valkey, which is a fork of Redis 7.2
 * - `since: { redis: '8.4.0', valkey: '9.1.0' }`: from these on; a family that is not named does not have it
 * - `const countsTwice = until('7.2')`: a predicate on releases, as in `if (countsTwice(node.version))`
 * - `const WORD = perRelease('master', [inValkey, 'primary'])`: a value that differs, `WORD(node.version)`
 */
import { RELEASES, type RedisVersion, type ReleaseFamily } from './releases.js';

/** The first release that has something. */
export type Since = string | Readonly<Partial<Record<ReleaseFamily, string>>>;

/** Tests whether a release has a behaviour. */
export type ReleasePredicate = (version: RedisVersion) => boolean;

/** The last version that Redis and Valkey share. */
const SHARED = '7.2.999';

/** Caches versionToNumber(), because starting a node and INFO each compare hundreds of versions. */
const numbers = new Map<string, number>();

/**
 * The first version that has the feature, in the product (Redis or Valkey) of `version`; null if that product
 * lacks it.
 */
export function firstVersionFor(version: RedisVersion, first: Since): string | null {
  if (typeof first !== 'string') return first[RELEASES[version].family] ?? null;
  refuseUnclear(first);
  return first;
}

function refuseUnclear(first: Since): void {
  if (typeof first === 'string' && versionToNumber(first) > versionToNumber(SHARED))
    throw new Error(
      `${first} came when Redis and Valkey had parted: say { redis: '${first}' } or { valkey }`,
    );
}

/** Whether the release has a feature that was added in `first`. */
export function isSince(version: RedisVersion, first: Since): boolean {
  const number = firstVersionFor(version, first);
  return number !== null && versionToNumber(RELEASES[version].number) >= versionToNumber(number);
}

/** Returns a predicate that is true from the release `first` on. */
export function since(first: Since): ReleasePredicate {
  refuseUnclear(first);
  return decidedOnce((version) => isSince(version, first));
}

/**
 * Returns a predicate that is true before the release `first`. If `first` names only Redis or only Valkey, it
 * is also true for all releases of the other.
 */
export function until(first: Since): ReleasePredicate {
  refuseUnclear(first);
  return decidedOnce((version) => !isSince(version, first));
}

/** Returns a predicate that is true for a release if all the given predicates are. */
export function allOf(...traits: readonly ReleasePredicate[]): ReleasePredicate {
  return decidedOnce((version) => traits.every((trait) => trait(version)));
}

/** Valkey's own behaviour and wording began with 8.0. Valkey 7.2 is Redis 7.2 under another name, so it is `inRedis`. */
export const inValkey: ReleasePredicate = since({ valkey: '8.0' });
export const inRedis: ReleasePredicate = until({ valkey: '8.0' });
export const isValkeyProduct: ReleasePredicate = since({ valkey: '7.2' });

/** A value with exceptions for some releases. The first matching exception wins. */
export function perRelease<T>(
  usual: T,
  ...exceptions: readonly (readonly [where: ReleasePredicate, value: NoInfer<T>])[]
): (version: RedisVersion) => T {
  return decidedOnce((version) => {
    const exception = exceptions.find(([where]) => where(version));
    return exception === undefined ? usual : exception[1];
  });
}

/**
 * Memoizes by release, with a fast path for the release that was asked for last, because commands call this
 * often.
 */
function decidedOnce<T>(decide: (version: RedisVersion) => T): (version: RedisVersion) => T {
  const decided = new Map<RedisVersion, T>();
  let lastVersion: RedisVersion | null = null;
  let last: T;
  return (version) => {
    if (version === lastVersion) return last;
    if (!decided.has(version)) decided.set(version, decide(version));
    last = decided.get(version) as T;
    lastVersion = version;
    return last;
  };
}

/** Converts a version to a number for comparisons. The patch level counts too: HOTKEYS HELP came with 8.6.1. */
export function versionToNumber(release: string): number {
  let number = numbers.get(release);
  if (number === undefined) {
    const [major = 0, minor = 0, patch = 0] = release.split('.').map(Number);
    number = (major * 1000 + minor) * 1000 + patch;
    numbers.set(release, number);
  }
  return number;
}
