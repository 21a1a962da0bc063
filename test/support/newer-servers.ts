/** Real servers of newer releases, where .ci/newer-servers has put them: the variable NEWER_SERVERS names the folder. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findRedisServer } from './real-redis.js';

/** @param release `valkey-server-9.1`; undefined, with a notice, where there is none of it: its tests are skipped. */
export function findNewerServer(release: string): string | undefined {
  const folder = join(process.env['NEWER_SERVERS'] ?? '', 'bin');
  const isThere = process.env['NEWER_SERVERS'] !== undefined && existsSync(folder);
  const name = isThere ? readdirSync(folder).find((each) => each.startsWith(`${release}.`)) : undefined;
  if (name !== undefined) return join(folder, name);
  console.warn(
    `Skipped: there is no ${release} (NEWER_SERVERS names the folder that .ci/newer-servers fills).`,
  );
  return undefined;
}

/** The server of the parity tests and those of the newest releases, each with a name for its tests. */
export function everyServer(): [name: string, path: string][] {
  const found = [
    ['the server at hand', findRedisServer()],
    ...['valkey-server-9.1', 'redis-server-8.6'].map((release) => [release, findNewerServer(release)]),
  ];
  return found.filter((server): server is [string, string] => server[1] !== undefined);
}
