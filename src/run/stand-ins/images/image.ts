/** Recognises the images of Redis and Valkey by their names, and finds the release for a tag. */
import { show } from '../../../base/arguments.js';
import { MODULE_NAMES, type ModuleName, modulesProblem } from '../../../server/modules/index.js';
import {
  LAST_STACK,
  nearestVersion,
  readVersion,
  servedByNotice,
} from '../../../server/releases/read-version.js';
import { type RedisVersion, titleOf } from '../../../server/releases/releases.js';

export interface Image {
  /** It decides how the container starts its server. */
  readonly kind: 'official' | 'stack' | 'bitnami' | 'bitnami-sentinel' | 'bitnami-cluster' | 'grokzen';
  readonly version: RedisVersion;
  readonly modules: readonly ModuleName[];
  /** Set if the tag names another release. */
  readonly notice: string | null;
  /** What loads its modules: its entrypoint, or the command that a container may replace. */
  readonly loader?: 'entrypoint' | 'command';
  /** The release of its tag if that is older than 7.0, such as 6.2. */
  readonly older?: number;
  readonly isAlpine?: boolean;
  /** Whether it also runs RedisInsight. */
  readonly hasInsight?: boolean;
  /** Why Docker could not pull it. */
  readonly mistake?: string;
}

/** The names that Docker accepts for a container. */
export const CONTAINER_NAME = /^\/?[a-z\d][\w.-]+$/i;

/** By the end of the name, so that a registry or a mirror may stand before it. The first match applies. */
const KINDS: readonly (readonly [RegExp, Image['kind']])[] = [
  [/(^|\/)bitnami\w*\/(redis|valkey)$/, 'bitnami'],
  [/(^|\/)bitnami\w*\/(redis|valkey)-sentinel$/, 'bitnami-sentinel'],
  [/(^|\/)bitnami\w*\/(redis|valkey)-cluster$/, 'bitnami-cluster'],
  [/(^|\/)grokzen\/redis-cluster$/, 'grokzen'],
  [/(^|\/)redis-stack(-server)?$/, 'stack'],
  [/(^|\/)(redis|valkey|valkey-bundle)$/, 'official'],
];
/** The forerunners of Redis Stack. Their tags are the versions of modules. */
const OF_MODULES = /(^|\/)redislabs\/(redismod|rejson|redisearch|rebloom|redistimeseries)$/;
/** The images whose tags are known. Other registries and owners have their own. */
const OF_MAKERS = /^(docker\.io\/)?((library|redis|valkey|bitnami\w*)\/)?[^/]+$/;
const TAG_WORD =
  /^(v?\d+(\.\d+){0,3}|(rc|m|r|v|beta)\d*|latest|unstable|edge|alpine[\d.]*|wheezy|jessie|stretch|buster|bullseye|bookworm|trixie|forky|duke|32bit|arm64|amd64|x86_64|debian|ol|centos|rhel|photon|windowsservercore|nanoserver)$/;
const FIRST_WITH_MODULES = '7.2';
/** The official image of Redis has left these systems, so a tag with one of them stays at the release that was then the newest. */
const LAST_ON_SYSTEM: readonly (readonly [RegExp, string])[] = [
  [/^(stretch|alpine3\.(8|9|10))$/, '5.0'],
  [/^alpine3\.1[12]$/, '6.0'],
  [/^(buster|alpine3\.1[34])$/, '6.2'],
  [/^(bullseye|alpine3\.1[5-7])$/, '7.0'],
  [/^alpine3\.1[89]$/, '7.2'],
  [/^alpine3\.20$/, '7.4'],
  [/^alpine3\.21$/, '8.0'],
];

/** @param reference such as `redis:7-alpine` or `docker.io/valkey/valkey@sha256:…`. @returns null for any other image. */
export function imageOf(reference: string): Image | null {
  const [, name = '', tag, digest] = /^([^@]*?)(?::([^:/@]*))?(@.*)?$/s.exec(reference.toLowerCase()) ?? [];
  const shown = show(reference.replace(/@.*/, '@…'));
  if (OF_MODULES.test(name))
    return {
      kind: 'official',
      version: LAST_STACK,
      modules: MODULE_NAMES,
      notice: servedByNotice(shown, LAST_STACK),
      loader: 'command',
    };
  const kind = KINDS.find(([pattern]) => pattern.test(name))?.[1];
  if (kind === undefined) return null;
  const family = /valkey[^/]*$/.test(name) ? 'valkey' : 'redis';
  const release = kind === 'official' && family === 'redis' ? releaseIn(tag ?? '') : (tag ?? '');
  const [, major, minor] = /^v?(\d{1,2})(?:\.(\d{1,3}))?(?![\da-z])/.exec(release) ?? [];
  const newest = kind === 'stack' ? LAST_STACK : (readVersion(family) as RedisVersion);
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
      ? `${shown} is served by ${titleOf(version)} without its modules, which are not built in.`
      : isExact
        ? null
        : servedByNotice(shown, version),
    isAlpine: kind === 'official' && /alpine/.test(tag ?? ''),
    ...(kind === 'official' && { loader: 'entrypoint' }),
    ...(Number(major) < 7 && { older: Number(`${major}.${minor ?? 2}`) }),
    ...(name.endsWith('redis-stack') && { hasInsight: true }),
    ...(mistake !== null && { mistake }),
  };
}

/** Such as 7.0 for `bullseye` and `7-bullseye`. A tag that its system does not hold back is returned as it is. */
function releaseIn(tag: string): string {
  const [, major, system = ''] = /^(?:(\d+)-)?(.*)$/.exec(tag) ?? [];
  const last = LAST_ON_SYSTEM.find(([pattern]) => pattern.test(system))?.[1];
  return last !== undefined && (major === undefined || last.startsWith(`${major}.`)) ? last : tag;
}

function mistakeIn(reference: string, name: string, tag: string | undefined): string | null {
  if (!/(^|\/)[a-z-]+(:\w[\w.-]*)?(@.+)?$/.test(reference) || /^\/|\/\/|\s/.test(reference))
    return `${show(reference)} is no valid name of an image`;
  if (/^(valkey(-bundle)?|redis-stack(-server)?)$/.test(name))
    return `its image is called ${show(`${name.replace(/-.*/, '')}/${name}`)} on Docker Hub`;
  const isStray = (word: string, index: number): boolean =>
    !TAG_WORD.test(word) || (index === 0 && word.startsWith('v'));
  const word = OF_MAKERS.test(name) ? tag?.split('-').find(isStray) : undefined;
  return word === undefined
    ? null
    : `its tag has the word ${show(word)}, which no known tag of that image has`;
}
