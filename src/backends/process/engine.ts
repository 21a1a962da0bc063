/** Which servers the nodes of a cluster are: ours, or processes of a real one. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve as resolvePath } from 'node:path';
import { variable } from '../../base/environment.js';
import { RedisTestClusterError } from '../../base/error.js';
import { nearestVersion } from '../../releases/read-version.js';
import type { RedisVersion } from '../../releases/releases.js';

/** A real server: a name on the PATH, a path, a command with its first arguments, or an image for a container (`docker:IMAGE` too). */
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

export type Engine = Program | { readonly image: string };

export interface Program {
  /** The program and its first arguments; a configuration file follows. */
  readonly command: readonly [string, ...string[]];
  readonly env: Readonly<Record<string, string>>;
}

/** Runs the clusters of a whole suite on that server, without a change of its tests. */
export const ENGINE_VARIABLE = 'REDIS_TEST_CLUSTER_ENGINE';

/** Nodes of our own, also where the variable says something else. */
const OURS = 'built-in';
/** Before an image, where there is only room for a text. */
const IN_CONTAINER = 'docker:';

/** @returns null for nodes in this process. @throws RedisTestClusterError INVALID_ARGUMENT */
export function engineOf(option: unknown): Engine | null {
  const given = option ?? variable(ENGINE_VARIABLE) ?? OURS;
  if (typeof given === 'string' && /^(?:built-?in)?$/i.test(given)) return null;
  if (typeof given === 'string')
    return given.startsWith(IN_CONTAINER)
      ? { image: given.slice(IN_CONTAINER.length) }
      : { command: [absolute(given)], env: {} };
  if (typeof given === 'object') {
    const {
      command,
      env = {},
      image,
      ...others
    } = given as { command?: unknown; env?: unknown; image?: unknown };
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) fail(`engine has no option ${unknown}; it takes command and env, or image`);
    if (typeof image === 'string' && image !== '' && command === undefined) return { image };
    if (isTexts(command) && command.length > 0 && typeof env === 'object' && env !== null)
      return {
        command: command.map(absolute) as [string, ...string[]],
        env: env as Readonly<Record<string, string>>,
      };
  }
  return fail(
    "engine must be the name or the path of a server, such as 'valkey-server', { command: ['nice', 'redis-server'] } or { image: 'valkey/valkey:9.1' }",
  );
}

/** Servers run in directories of their own, where a relative path would lead nowhere. */
function absolute(word: string, position = 0): string {
  const canBePath = /[\\/]/.test(word) || (position > 0 && word.includes('.'));
  return canBePath && existsSync(word) ? resolvePath(word) : word;
}

function isTexts(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

function fail(message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', message);
}

/** What was asked already: a server takes as long to tell it as to start. */
const releases = new Map<string, RedisVersion>();

/** The release whose files it reads and whose commands it knows. @throws RedisTestClusterError START_FAILED */
export async function releaseOfEngine(engine: Program): Promise<RedisVersion> {
  const known = releases.get(JSON.stringify(engine));
  if (known !== undefined) return known;
  const release = await askRelease(engine);
  releases.set(JSON.stringify(engine), release);
  return release;
}

async function askRelease({ command, env }: Program): Promise<RedisVersion> {
  const [program, ...args] = command;
  const text = await new Promise<string>((resolve, reject) => {
    execFile(
      program,
      [...args, '--version'],
      { env: { ...process.env, ...env }, timeout: 30_000 },
      (error, stdout) => {
        if (error === null) resolve(stdout);
        else reject(missing(program, error));
      },
    );
  });
  return releaseOfText(program, text);
}

/** @param text what the server prints for --version. @throws RedisTestClusterError START_FAILED */
export function releaseOfText(program: string, text: string): RedisVersion {
  const found = /^(?:(\w+) )?server v=(\d+\.[\d.]+)/im.exec(text);
  if (found === null)
    throw new RedisTestClusterError(
      'START_FAILED',
      `${program} --version does not look like a Redis or Valkey server: ${text.trim()}`,
    );
  // Valkey 7.2 prints no name.
  const [, family = 'valkey', version = ''] = found;
  return releaseOf(family, version);
}

/** The nearest built-in release. @param version such as `9.1.2`. @throws RedisTestClusterError START_FAILED if it is too old. */
export function releaseOf(family: string, version: string): RedisVersion {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 7)
    throw new RedisTestClusterError(
      'START_FAILED',
      `Redis ${version} is not supported. The oldest supported releases are Redis 7.0 and Valkey 7.2.`,
    );
  // Valkey 7.2 has the commands and file formats of Redis 7.2.
  return nearestVersion(family.toLowerCase() === 'valkey' && major > 7 ? 'valkey' : 'redis', major, minor);
}

function missing(program: string, cause: Error): RedisTestClusterError {
  const message = `cannot run the engine ${program}: ${cause.message.trim()}. Install it, or pass its path.`;
  return new RedisTestClusterError('START_FAILED', message, { cause });
}
