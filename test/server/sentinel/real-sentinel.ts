/** Sentinels and data nodes as processes, for the parity tests. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { freePort } from '../../support/ports.js';
import {
  RealConnection,
  type RealRedis,
  startRealRedis,
  untilReplyContains,
} from '../../support/real-redis.js';

export const SLOW_POLL_OPTIONS = { timeout: 45_000, interval: 50 };

export interface SentinelProcess {
  readonly port: number;
  readonly connection: RealConnection;
  /** The events in its log, as `channel message`. */
  events(): string[];
}

/** Starts the data nodes as `deploy()` does, where the last replica has the better priority. */
export async function startDataNodes(
  path: string,
): Promise<[primary: RealRedis, other: RealRedis, preferred: RealRedis]> {
  const start = async (...args: string[]): Promise<RealRedis> => {
    const server = await startRealRedis({ path, args: ['--repl-diskless-sync-delay', '0', ...args] });
    onTestFinished(() => server.stop());
    return server;
  };
  const primary = await start();
  const replicaof = ['--replicaof', '127.0.0.1', String(primary.port), '--replica-priority'];
  const replicas = await Promise.all([start(...replicaof, '100'), start(...replicaof, '10')]);
  for (const replica of replicas)
    await untilReplyContains(replica, 'master_link_status:up', 'INFO', 'replication');
  return [primary, ...replicas];
}

/** Starts a Sentinel that is killed when the test ends. A stall of the machine does not put it into TILT mode. */
export async function startSentinelProcess(
  [command = '', ...args]: readonly string[],
  directives: readonly string[],
): Promise<SentinelProcess> {
  const directory = mkdtempSync(join(tmpdir(), 'sentinel-'));
  const port = await freePort();
  const lines = [`port ${port}`, 'bind 127.0.0.1', ...directives.map((directive) => `sentinel ${directive}`)];
  writeFileSync(join(directory, 'sentinel.conf'), `${lines.join('\n')}\n`);
  const child = spawn(command, [...args, 'sentinel.conf', '--sentinel'], {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = new Promise((done) => child.once('close', done));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await closed;
    rmSync(directory, { recursive: true, force: true });
  });
  let log = '';
  child.stdout.on('data', (chunk: Buffer) => {
    log += chunk.toString('latin1');
  });
  await vi.waitFor(() => expect(log).toContain('Sentinel ID is'), SLOW_POLL_OPTIONS);
  const connection = await RealConnection.open(port);
  await connection.command('SENTINEL', 'DEBUG', 'tilt-trigger', 600_000);
  return {
    port,
    connection,
    events: () => Array.from(log.matchAll(/^\d+:X .*? [#*] ([+-].*)\n/gm), ([, event = '']) => event),
  };
}
