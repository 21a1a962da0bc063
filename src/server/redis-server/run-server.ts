/** The `redis-test-cluster server` command: runs a node from redis-server's arguments. */

import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { parseCommandLine } from '../config/config-file.js';
import { warmUpFully } from '../io/warm-up.js';
import type { ModuleName } from '../modules/index.js';
import { type RedisVersion, releaseOf, termsFor } from '../releases/releases.js';
import { loadConfig } from './load-config.js';
import { logReadingStdin, reportBadConfig, Server } from './server.js';
import { ServerConfig } from './server-config.js';
import { ServerLog } from './server-log.js';
import { runSpecialOption } from './special-options.js';

const BUG_REPORT = '\n\n=== REDIS BUG REPORT START: Cut & paste starting from here ===';
/** DEBUG PANIC, DEBUG SEGFAULT and others end the process with a signal. */
const CRASHES: ReadonlyMap<number, NodeJS.Signals> = new Map([
  [128 + 6, 'SIGABRT'],
  [128 + 11, 'SIGSEGV'],
]);
/** The environment variable that marks the background process of a daemonized server. */
const IN_BACKGROUND = 'REDIS_TEST_CLUSTER_DAEMON';

/**
 * @param argv as redis-server takes them.
 * @param version the release it behaves as.
 * @returns the exit code, when the server ends.
 */
export async function runServer(
  argv: readonly string[],
  version: RedisVersion,
  modules: readonly ModuleName[] = [],
): Promise<number> {
  const special = runSpecialOption(argv, version);
  if (special !== null) return special;
  const log = new ServerLog();
  let server: Server;
  try {
    const commandLine = parseCommandLine(argv);
    if (commandLine.readsStdin) logReadingStdin(version, log);
    const config = new ServerConfig(commandLine, process.cwd(), version);
    const sentinel = argv.includes('--sentinel')
      ? (await import('../sentinel/index.js')).sentinelMode
      : undefined;
    log.isSentinel = sentinel !== undefined;
    if (sentinel !== undefined) config.requireWritableFile();
    const values = loadConfig(config.read(), { version, sentinel, modules }, log);
    if (values.daemonize && process.env[IN_BACKGROUND] === undefined) {
      await daemonize(config, argv);
      return 0;
    }
    server = new Server(config, values, version, log, sentinel, modules);
  } catch (error) {
    if (reportBadConfig(error, version, log)) return 1;
    throw error;
  }
  process.on('SIGTERM', () => server.onSignal('SIGTERM'));
  process.on('SIGINT', () => server.onSignal('SIGINT'));
  // Like Redis, keep running when the terminal closes.
  process.on('SIGHUP', () => undefined);
  process.on('uncaughtException', (error) => {
    log.write('warning', BUG_REPORT);
    log.write('warning', error.stack ?? error.message);
    process.exit(1);
  });
  process.on('SIGABRT', () => {
    log.write('warning', BUG_REPORT);
    log.write(
      'warning',
      `${termsFor(version).title} ${releaseOf(version).number} crashed by signal: 6, si_code: 0`,
    );
    endBy('SIGABRT');
  });
  warmUpFully(version);
  // The process that daemonized this one waits for the message.
  const code = await server.run(() => process.send?.('up', () => process.disconnect()));
  const signal = CRASHES.get(code);
  if (signal !== undefined) endBy(signal);
  return code;
}

function endBy(signal: NodeJS.Signals): void {
  // Windows cannot send these signals.
  if (process.platform === 'win32') process.exit(128 + constants.signals[signal]);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

/** `daemonize yes`: starts a detached process, since Node.js cannot fork, and waits until it accepts connections or exits. */
async function daemonize(config: ServerConfig, argv: readonly string[]): Promise<void> {
  const script = process.argv.slice(1, process.argv.length - argv.length);
  const child = spawn(process.execPath, [...process.execArgv, ...script, ...argv], {
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
    env: { ...process.env, [IN_BACKGROUND]: '1' },
  });
  child.stdin?.on('error', () => undefined);
  child.stdin?.end(config.stdin, 'latin1');
  await new Promise<void>((done) => {
    child.once('message', () => done());
    child.once('exit', () => done());
    child.once('error', () => done());
  });
  child.unref();
}
