/** Resolves the option `engine`, and finds out which release a real server is. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve as resolvePath } from 'node:path';
import { promisify } from 'node:util';
import { readEnvVariable } from '../../../base/environment.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { nearestVersion } from '../../../server/releases/read-version.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { versionToNumber } from '../../../server/releases/since.js';
import { WANTS_REAL_SERVER } from '../engine-variable.js';

/**
 * A real server: a name on the PATH, a path, a command with its first arguments, or an image for a container (`docker:IMAGE` too).
 *
 * The package appends `--version` or a configuration file to the command, so directives belong in `config`. The command may
 * be a wrapper script. If the wrapper passes `--aclfile`, list that flag in `command` too: the handle then logs in as the
 * default user instead of its own hidden one, `redis-test-cluster`.
 */
export type EngineOption =
  | string
  | {
      /** The program and its first arguments: `['nice', 'redis-server']`. */
      readonly command: readonly string[];
      /** Environment variables, in addition to those of this process. */
      readonly env?: Readonly<Record<string, string>>;
    }
  | {
      /** The image of the container in which all nodes run: `'valkey/valkey:9.1'`. */
      readonly image: string;
    };

export type Engine = ServerProgram | { readonly image: string };

export interface ServerProgram {
  /** The program and its first arguments; a configuration file follows. */
  readonly command: readonly [string, ...string[]];
  readonly env: Readonly<Record<string, string>>;
}

/** The environment variable that runs a whole suite on a real server, without changing its tests. */
const ENGINE_VARIABLE = 'REDIS_TEST_CLUSTER_ENGINE';
/** The prefix that marks an `engine` string as a container image. */
const IN_CONTAINER = 'docker:';

/**
 * Returns the real server to run, as a program or a container image; null for built-in nodes.
 * @param option the start option `engine`, already validated. Default: REDIS_TEST_CLUSTER_ENGINE.
 */
export function engineOf(option: EngineOption | undefined): Engine | null {
  const given = option ?? readEnvVariable(ENGINE_VARIABLE) ?? '';
  if (typeof given === 'string') {
    if (/^(?:built-?in)?$/i.test(given)) return null;
    return given.startsWith(IN_CONTAINER)
      ? { image: given.slice(IN_CONTAINER.length) }
      : { command: [absolute(given)], env: {} };
  }
  if ('image' in given) return { image: given.image };
  return { command: given.command.map(absolute) as [string, ...string[]], env: given.env ?? {} };
}

/** Makes a word of the command absolute if it is a path, because servers run in directories of their own. */
function absolute(word: string, position = 0): string {
  const canBePath = /[\\/]/.test(word) || (position > 0 && word.includes('.'));
  return canBePath && existsSync(word) ? resolvePath(word) : word;
}

/** What a real server's `--version` tells about it. */
export interface EngineRelease {
  /** The nearest built-in release. */
  readonly version: RedisVersion;
  /** Whether a cluster node without TLS starts only with `cluster-bus-port-protected-mode no`. */
  readonly protectsBusPort: boolean;
}

/**
 * The release of each server program, such as redis-server. It is cached, because running `--version` takes
 * as long as starting the server.
 */
const releases = new Map<string, EngineRelease>();

/**
 * Runs a server program, such as redis-server, with `--version`, and returns its release.
 * @throws RedisTestClusterError START_FAILED
 */
export async function releaseOfEngine(engine: ServerProgram): Promise<EngineRelease> {
  const known = releases.get(JSON.stringify(engine));
  if (known !== undefined) return known;
  const [program, ...args] = engine.command;
  const options = { env: { ...process.env, ...engine.env, [WANTS_REAL_SERVER]: '1' }, timeout: 30_000 };
  const { stdout } = await promisify(execFile)(program, [...args, '--version'], options).catch(
    (cause: Error) => {
      const remedy = cause.message.includes('FATAL CONFIG FILE ERROR')
        ? 'Move the directives from engine.command to the option config.'
        : 'Install it, or pass its path.';
      const message = `cannot run the engine ${program}: ${cause.message.trim()}. ${remedy}`;
      throw new RedisTestClusterError('START_FAILED', message, { cause });
    },
  );
  const release = releaseOfVersionOutput(program, stdout);
  releases.set(JSON.stringify(engine), release);
  return release;
}

/** @param text what the server prints for --version. @throws RedisTestClusterError START_FAILED */
export function releaseOfVersionOutput(program: string, text: string): EngineRelease {
  const found = /^(?:(\w+) )?server v=(\d+\.[\d.]+)/im.exec(text);
  if (found === null)
    throw new RedisTestClusterError(
      'START_FAILED',
      `${program} --version does not look like a Redis or Valkey server: ${text.trim()}`,
    );
  // The family defaults to Valkey, because Valkey 7.2 omits its name from the output of --version.
  const [, family = 'valkey', version = ''] = found;
  return {
    version: nearestRelease(family, version),
    protectsBusPort: family.toLowerCase() === 'redis' && protectsBusPort(version),
  };
}

/**
 * Redis protects the bus port from 8.12 on, whose release candidates are numbered from 8.11.240. Every build
 * of the branch `unstable` is 255.255.255, so it may be one that refuses the directive.
 */
function protectsBusPort(version: string): boolean {
  return !version.startsWith('255.') && versionToNumber(version) >= versionToNumber('8.11.240');
}

/** The nearest built-in release. @param version such as `9.1.2`. @throws RedisTestClusterError START_FAILED if it is too old. */
export function nearestRelease(family: string, version: string): RedisVersion {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 7)
    throw new RedisTestClusterError(
      'START_FAILED',
      `Redis ${version} is not supported. The oldest supported releases are Redis 7.0 and Valkey 7.2.`,
    );
  // Valkey 7.2 has the commands and file formats of Redis 7.2.
  return nearestVersion(family.toLowerCase() === 'valkey' && major > 7 ? 'valkey' : 'redis', major, minor);
}
