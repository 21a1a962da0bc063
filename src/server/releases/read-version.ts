/** Reads the name of a release as people type it, and finds the nearest release that is implemented. */
import {
  REDIS_VERSIONS,
  type RedisVersion,
  type ReleaseFamily,
  releaseOf,
  releaseTitleOf,
} from './releases.js';
import { isSince } from './since.js';

/** A release by its name, or spelled another usual way: `'7.2.4'`, `'Redis-7.2'`, `'valkey:9.1.2'`, `7.2`; or an image tag: `'redis:7-alpine'`, `'latest'`. */
export type VersionInput = RedisVersion | (string & {}) | number;

/** Matches the product name before a version: `docker.io/library/redis:`, `valkey-`, or just `redis`. */
const NAME = /^(?:[\w.:-]+\/)*(redis|valkey)(?:-cluster)?(?:[-_:@ ](?=.))?/;
/** Matches the end of a Docker image tag: the base system and the digest. */
const BUILD =
  /(?:(?:^|-)(?:alpine[\d.]*|buster|bullseye|bookworm|trixie|debian-\d+(?:-r\d+)?))?(?:(?<=.)@sha256:[\da-f]{64})?$/;
const NUMBER = /^(?:latest|v?(\d{1,3})(?:\.x|\.(\d{1,3})(?:\.(?:\d{1,3}|x))?)?)?$/;
/** Matches the Docker images of Redis Stack, whose tags end with their own build number. */
const STACK =
  /^(?:[\w.:-]+\/)*redis-stack(?:-server)?(?::(?:latest|(7\.[24])[\w.-]*))?(?:@sha256:[\da-f]{64})?$/;
export const LAST_REDIS_STACK_VERSION = '7.4';
/**
 * Matches the name of the official Docker image of Redis, or a tag that is clearly not a release number, such
 * as `8-alpine`.
 */
const OFFICIAL_IMAGE =
  /^(?!.*bitnami)(?:(?:.*\/)?redis(?::|$)|latest|(?:[\d.]+-)?(?:alpine|bookworm|trixie))/;
const LONGEST_INPUT = 400;

interface Spelled {
  readonly family: ReleaseFamily | undefined;
  /** A number that is left out stands for the latest, as in a Docker image tag. */
  readonly major: number | undefined;
  readonly minor: number | undefined;
}

/** The release that the input names, whatever its patch number; undefined if it is not implemented. */
export function readVersion(input: unknown): RedisVersion | undefined {
  const spelled = parse(input);
  if (spelled === undefined) return undefined;
  return REDIS_VERSIONS.findLast((version) => {
    const { family, number } = releaseOf(version);
    const [major, minor] = number.split('.').map(Number);
    return (
      family === (spelled.family ?? 'redis') &&
      major === (spelled.major ?? major) &&
      minor === (spelled.minor ?? minor)
    );
  });
}

/**
 * Like `readVersion`, but a version that is too new gets the newest implemented release of Redis or Valkey.
 * For a higher major number, the input must include `redis` or `valkey`.
 */
export function resolveVersion(input: unknown): RedisVersion | undefined {
  const named = readVersion(input);
  if (named !== undefined) return named;
  const { family, major = 0, minor = 0 } = parse(input) ?? {};
  const newest = readVersion(family ?? 'redis') as RedisVersion;
  const [ownMajor = 0, ownMinor = 0] = releaseOf(newest).number.split('.').map(Number);
  // Without `redis` or `valkey`, a higher major number such as '9.1' may mean Valkey.
  const isLater = major === ownMajor ? minor > ownMinor : major > ownMajor && family !== undefined;
  return isLater ? newest : undefined;
}

export function versionFallbackNotice(subject: string, version: RedisVersion): string {
  return `${subject} is served by ${releaseTitleOf(version)}, the nearest release that is built in.`;
}

/**
 * Whether the input names a Docker image that loads JSON, search and the other modules: Redis Stack, or the
 * official image of Redis 8.
 */
export function isImageWithModules(input: unknown): boolean {
  const version = resolveVersion(input);
  if (version === undefined) return false;
  const text = String(input).trim().toLowerCase();
  return STACK.test(text) || (OFFICIAL_IMAGE.test(text) && isSince(version, { redis: '8.0' }));
}

/** Why `resolveVersion` refused the input. The text follows the name of an option: "version must be one of ...". */
export function versionProblem(input: unknown): string {
  const isPlain = typeof input === 'number' || typeof input === 'boolean' || input === null;
  const other = isPlain ? String(input) : typeof input;
  const shown = typeof input === 'string' ? `'${JSON.stringify(input.slice(0, 60)).slice(1, -1)}'` : other;
  const problem = `must be one of ${REDIS_VERSIONS.join(', ')}, got ${shown}`;
  const spelled = parse(input);
  if (typeof input === 'string' && input.includes('redis-stack'))
    return `${problem}. For Redis Stack use version '8.8' with modules: true`;
  if (spelled === undefined) return problem;
  const { family, major = 99, minor = 99 } = spelled;
  const ofValkey =
    family === undefined ? resolveVersion(`valkey-${major}.${spelled.minor ?? 'x'}`) : undefined;
  return `${problem}. The nearest release is '${ofValkey ?? nearestVersion(family ?? 'redis', major, minor)}'`;
}

/** The implemented release of that family with the closest number; the older one of two that are equally close. */
export function nearestVersion(family: ReleaseFamily, major: number, minor: number): RedisVersion {
  const distance = (version: RedisVersion): number => {
    const [ownMajor = 0, ownMinor = 0] = releaseOf(version).number.split('.').map(Number);
    return Math.abs((ownMajor - major) * 10_000 + ownMinor - minor);
  };
  return REDIS_VERSIONS.filter((version) => releaseOf(version).family === family).reduce((best, version) =>
    distance(version) < distance(best) ? version : best,
  );
}

function parse(input: unknown): Spelled | undefined {
  if (typeof input !== 'string' && typeof input !== 'number') return undefined;
  // The number 7.0 would print as 7, so an integer gets `.0`.
  const text = (Number.isInteger(input) ? `${input}.0` : String(input)).trim().toLowerCase();
  if (text === '' || text.length > LONGEST_INPUT) return undefined;
  const stack = STACK.exec(text);
  if (stack !== null) return parse(stack[1] ?? LAST_REDIS_STACK_VERSION);
  const [name = '', family] = NAME.exec(text) ?? [];
  const found = NUMBER.exec(text.slice(name.length).replace(BUILD, ''));
  if (found === null) return undefined;
  const [, major, minor] = found;
  return {
    family: family as ReleaseFamily | undefined,
    major: major === undefined ? undefined : Number(major),
    minor: minor === undefined ? undefined : Number(minor),
  };
}
