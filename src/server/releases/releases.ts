/** The releases that a node can behave as. */

/** Valkey is a fork of Redis 7.2.4, so both families share the history up to that version. */
export type ReleaseFamily = 'redis' | 'valkey';

export interface Release {
  readonly family: ReleaseFamily;
  /**
   * The exact version that a node reports. This package's own tests compare a node's replies with a real
   * server of that version, except for Redis 8.2, Redis 8.4 and Valkey 7.2.
   */
  readonly number: string;
  /** Version of the RDB files and DUMP payloads that the release writes. */
  readonly rdbVersion: number;
}

export const RELEASES = {
  // A real Redis 6.2 writes RDB version 9. Here, its files, replication and cluster bus are those of 7.0.
  '6.2': { family: 'redis', number: '6.2.6', rdbVersion: 10 },
  '7.0': { family: 'redis', number: '7.0.15', rdbVersion: 10 },
  '7.2': { family: 'redis', number: '7.2.4', rdbVersion: 11 },
  '7.4': { family: 'redis', number: '7.4.7', rdbVersion: 12 },
  '8.0': { family: 'redis', number: '8.0.6', rdbVersion: 12 },
  '8.2': { family: 'redis', number: '8.2.2', rdbVersion: 12 },
  '8.4': { family: 'redis', number: '8.4.0', rdbVersion: 12 },
  '8.6': { family: 'redis', number: '8.6.3', rdbVersion: 13 },
  '8.8': { family: 'redis', number: '8.8.0', rdbVersion: 14 },
  'valkey-7.2': { family: 'valkey', number: '7.2.7', rdbVersion: 11 },
  'valkey-8.0': { family: 'valkey', number: '8.0.1', rdbVersion: 11 },
  'valkey-8.1': { family: 'valkey', number: '8.1.1', rdbVersion: 11 },
  'valkey-9.0': { family: 'valkey', number: '9.0.3', rdbVersion: 80 },
  'valkey-9.1': { family: 'valkey', number: '9.1.2', rdbVersion: 80 },
} as const satisfies Readonly<Record<string, Release>>;

/** The release that a node behaves as: a Redis version number, or `valkey-` and a Valkey version number. */
export type RedisVersion = keyof typeof RELEASES;

/** All releases that a node can behave as. */
export const REDIS_VERSIONS = Object.keys(RELEASES) as readonly RedisVersion[];

export const DEFAULT_VERSION: RedisVersion = '7.2';

/**
 * This package can stand in for Docker images such as `redis:8.0`. Up to its version 0.4.0, it ran a later
 * release for these image tags. Docker volumes may still hold the files which that later release wrote.
 */
const FORMER_RELEASES: Partial<Record<RedisVersion, RedisVersion>> = {
  '6.2': '7.0',
  '8.0': '8.6',
  '8.2': '8.6',
  '8.4': '8.6',
  'valkey-7.2': 'valkey-8.1',
  'valkey-8.0': 'valkey-8.1',
};

/** The newest release whose files a node loads from its disk. */
export function newestLoadableRelease(version: RedisVersion): RedisVersion {
  return FORMER_RELEASES[version] ?? version;
}

export function releaseOf(version: RedisVersion): Release {
  return RELEASES[version];
}

/** What Redis or Valkey calls itself and its masters, in replies, errors and log lines. */
export interface FamilyTerms {
  /** `redis`, `valkey` */
  readonly name: string;
  /** `Redis`, `Valkey` */
  readonly title: string;
  /** `master`, `primary` */
  readonly primary: string;
}

const WORDS: Readonly<Record<ReleaseFamily, FamilyTerms>> = {
  redis: { name: 'redis', title: 'Redis', primary: 'master' },
  valkey: { name: 'valkey', title: 'Valkey', primary: 'primary' },
};

export function termsFor(version: RedisVersion): FamilyTerms {
  if (version === 'valkey-7.2') return { ...WORDS.valkey, primary: WORDS.redis.primary };
  return WORDS[RELEASES[version].family];
}

/** The display name of a release, such as "Valkey 9.1". */
export function releaseTitleOf(version: RedisVersion): string {
  return `${termsFor(version).title} ${releaseOf(version).number.replace(/\.\d+$/, '')}`;
}

/** The redis_version that the release reports to clients. Valkey reports 7.2.4. */
export function reportedRedisVersion(version: RedisVersion): string {
  const { family, number } = RELEASES[version];
  return family === 'redis' ? number : RELEASES['7.2'].number;
}
