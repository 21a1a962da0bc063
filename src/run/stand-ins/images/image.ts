/** Recognises the images of Redis and Valkey by their names, and finds the release for a tag. */
import { describeValue } from '../../../base/arguments.js';
import { MODULE_NAMES, type ModuleName, modulesProblem } from '../../../server/modules/index.js';
import {
  LAST_REDIS_STACK_VERSION,
  nearestVersion,
  readVersion,
  versionFallbackNotice,
} from '../../../server/releases/read-version.js';
import { type RedisVersion, releaseTitleOf } from '../../../server/releases/releases.js';

export interface Image {
  /** The family of the image, which determines how a container starts its server. */
  readonly kind: 'official' | 'stack' | 'bitnami' | 'bitnami-sentinel' | 'bitnami-cluster' | 'grokzen';
  readonly version: RedisVersion;
  readonly modules: readonly ModuleName[];
  /** A notice for the user if the built-in release differs from what the tag names, and otherwise null. */
  readonly notice: string | null;
  /** The part of the image that loads the modules: its entrypoint or its default command. */
  readonly loader?: 'entrypoint' | 'command';
  /** The release in the image's tag, such as 6.2, if it is older than 7.0. */
  readonly older?: number;
  readonly isAlpine?: boolean;
  /** Whether the image also runs RedisInsight. */
  readonly hasInsight?: boolean;
  /** The reason why Docker could not pull the image, such as a misspelled tag. */
  readonly mistake?: string;
}

/** The names that Docker accepts for a container. */
export const CONTAINER_NAME = /^\/?[a-z\d][\w.-]+$/i;

/**
 * Maps image names to families. Only the end is matched, to allow any registry or mirror. The first match
 * wins.
 */
const KINDS: readonly (readonly [RegExp, Image['kind']])[] = [
  [/(^|\/)bitnami\w*\/(redis|valkey)$/, 'bitnami'],
  [/(^|\/)bitnami\w*\/(redis|valkey)-sentinel$/, 'bitnami-sentinel'],
  [/(^|\/)bitnami\w*\/(redis|valkey)-cluster$/, 'bitnami-cluster'],
  [/(^|\/)grokzen\/redis-cluster$/, 'grokzen'],
  [/(^|\/)redis-stack(-server)?$/, 'stack'],
  [/(^|\/)(redis|valkey|valkey-bundle)$/, 'official'],
];
/**
 * Matches the module images that preceded Redis Stack. Their tags are module versions, not Redis versions.
 */
const OF_MODULES = /(^|\/)redislabs\/(redismod|rejson|redisearch|rebloom|redistimeseries)$/;
/** Matches the vendors' images on Docker Hub, whose tags can be validated. Others may use any tags. */
const VENDOR_IMAGE = /^(docker\.io\/)?((library|redis|valkey|bitnami\w*)\/)?[^/]+$/;
const TAG_WORD =
  /^(v?\d+(\.\d+){0,3}|(rc|m|r|v|beta)\d*|latest|unstable|edge|alpine[\d.]*|wheezy|jessie|stretch|buster|bullseye|bookworm|trixie|forky|duke|32bit|arm64|amd64|x86_64|debian|ol|centos|rhel|photon|windowsservercore|nanoserver)$/;
const FIRST_WITH_MODULES = '7.2';
/**
 * The last Redis release of the official image for each retired base system. A tag such as `bullseye` stays
 * at that release.
 */
const LAST_ON_SYSTEM: readonly (readonly [RegExp, string])[] = [
  [/^(stretch|alpine3\.(8|9|10))$/, '5.0'],
  [/^alpine3\.1[12]$/, '6.0'],
  [/^(buster|alpine3\.1[34])$/, '6.2'],
  [/^(bullseye|alpine3\.1[5-7])$/, '7.0'],
  [/^alpine3\.1[89]$/, '7.2'],
  [/^alpine3\.20$/, '7.4'],
  [/^alpine3\.21$/, '8.0'],
];

/**
 * Describes a Redis or Valkey image, or returns null for any other image.
 * @param reference a name such as `redis:7-alpine` or `docker.io/valkey/valkey@sha256:…`.
 */
export function imageOf(reference: string): Image | null {
  const [, name = '', tag, digest] = /^([^@]*?)(?::([^:/@]*))?(@.*)?$/s.exec(reference.toLowerCase()) ?? [];
  const shown = describeValue(reference.replace(/@.*/, '@…'));
  if (OF_MODULES.test(name))
    return {
      kind: 'official',
      version: LAST_REDIS_STACK_VERSION,
      modules: MODULE_NAMES,
      notice: versionFallbackNotice(shown, LAST_REDIS_STACK_VERSION),
      loader: 'command',
    };
  const kind = KINDS.find(([pattern]) => pattern.test(name))?.[1];
  if (kind === undefined) return null;
  const family = /valkey[^/]*$/.test(name) ? 'valkey' : 'redis';
  const release = kind === 'official' && family === 'redis' ? releaseIn(tag ?? '') : (tag ?? '');
  const [, major, minor] = /^v?(\d{1,2})(?:\.(\d{1,3}))?(?![\da-z])/.exec(release) ?? [];
  const newest = kind === 'stack' ? LAST_REDIS_STACK_VERSION : (readVersion(family) as RedisVersion);
  const isNewest = digest === undefined && /^(latest|alpine|[a-z]+(?<!unstable|edge)$|$)/.test(tag ?? '');
  const named = major === undefined ? undefined : readVersion(`${family}:${major}.${minor ?? 'x'}`);
  const nearest =
    named ?? (major === undefined ? newest : nearestVersion(family, +major, Number(minor ?? 0)));
  // The images of Redis 8 load the modules that Redis Stack had.
  const hasModules =
    kind === 'stack' || (kind === 'official' && family === 'redis' && Number(major ?? 8) >= 8);
  const version = hasModules && modulesProblem(MODULE_NAMES, nearest) !== null ? FIRST_WITH_MODULES : nearest;
  const isExact = major === undefined ? isNewest : version === named;
  const mistake = mistakeIn(reference, name, digest === undefined ? tag : undefined);
  return {
    kind,
    version,
    modules: hasModules ? MODULE_NAMES : [],
    notice: name.endsWith('-bundle')
      ? `${shown} is served by ${releaseTitleOf(version)} without its modules, which are not built in.`
      : isExact
        ? null
        : versionFallbackNotice(shown, version),
    isAlpine: kind === 'official' && /alpine/.test(tag ?? ''),
    ...(kind === 'official' && { loader: 'entrypoint' }),
    ...(Number(major) < 7 && { older: Number(`${major}.${minor ?? 2}`) }),
    ...(name.endsWith('redis-stack') && { hasInsight: true }),
    ...(mistake !== null && { mistake }),
  };
}

/**
 * Returns the release that a retired base system implies, such as 7.0 for `7-bullseye`, or else the tag
 * itself.
 */
function releaseIn(tag: string): string {
  const [, major, system = ''] = /^(?:(\d+)-)?(.*)$/.exec(tag) ?? [];
  const last = LAST_ON_SYSTEM.find(([pattern]) => pattern.test(system))?.[1];
  return last !== undefined && (major === undefined || last.startsWith(`${major}.`)) ? last : tag;
}

function mistakeIn(reference: string, name: string, tag: string | undefined): string | null {
  if (!/(^|\/)[a-z-]+(:\w[\w.-]*)?(@.+)?$/.test(reference) || /^\/|\/\/|\s/.test(reference))
    return `${describeValue(reference)} is no valid name of an image`;
  if (/^(valkey(-bundle)?|redis-stack(-server)?)$/.test(name))
    return `its image is called ${describeValue(`${name.replace(/-.*/, '')}/${name}`)} on Docker Hub`;
  const isStray = (word: string, index: number): boolean =>
    !TAG_WORD.test(word) || (index === 0 && word.startsWith('v'));
  const word = VENDOR_IMAGE.test(name) ? tag?.split('-').find(isStray) : undefined;
  return word === undefined
    ? null
    : `its tag has the word ${describeValue(word)}, which no known tag of that image has`;
}
