/** The real servers that release-specific behaviour is compared with. */
import { spawnSync } from 'node:child_process';
import { type RedisVersion, releaseOf } from '../../src/server/releases/releases.js';
import { downloadedServer, type RequiredProgram, redisServer } from './needs.js';

/** The server of the parity tests and the newest releases. Pass each to `needs()`. */
export function everyServer(): RequiredProgram[] {
  return [redisServer(), downloadedServer('valkey-server-9.1'), downloadedServer('redis-server-8.6')];
}

/** A downloaded server of that release, or the server of the parity tests if it has that release. */
export function serverOfRelease(version: RedisVersion): RequiredProgram {
  const { family, number } = releaseOf(version);
  const minor = number.split('.', 2).join('.');
  const downloaded = downloadedServer(`${family}-server-${minor}`);
  const usual = redisServer();
  if (downloaded.isMet || !usual.isMet) return downloaded;
  const printed = spawnSync(usual.path, ['--version'], { encoding: 'utf8' }).stdout ?? '';
  return printed.toLowerCase().startsWith(`${family} server v=${minor}.`) ? usual : downloaded;
}
