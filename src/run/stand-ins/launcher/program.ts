/**
 * The program that runs when a suite spawns the emulated redis-server or redis-cli. The actual server runs in
 * the `redis-test-cluster run` process, which has the server code loaded and controls the shared clock. This
 * program prints the server's output, forwards signals to the server, and exits when the server does.
 */

import { spawn } from 'node:child_process';
import { existsSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { isatty } from 'node:tty';
import { WANTS_REAL_SERVER } from '../../../kit/backends/engine-variable.js';
import { strerror } from '../../../server/io/strerror.js';
import { runSpecialOption } from '../../../server/redis-server/special-options.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { type ByteString, fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import { textOfFile } from '../images/mounted-files.js';
import { type CallEvent, callLauncher } from '../member/calls.js';
import { type ProgramIdentity, READY_FILE_VARIABLE } from '../member/program-files.js';
import { type CliEnvironment, UNKNOWN_HOST } from './cli-session.js';
import { runPortTool } from './port-tools.js';
import { redisCli } from './redis-cli.js';

const AS_DAEMON = 'REDIS_TEST_CLUSTER_DAEMON';
/** The exit code of a shell for a program that it does not find. */
const NOT_FOUND = 127;
const COMMAND_LINE = '/proc/self/cmdline';
/** Matches a file descriptor path, as from the shell's `<(…)`, which the launcher could not open itself. */
const OWN_DESCRIPTOR = /^\/dev\/stdin$|^\/(?:dev|proc\/self)\/fd\/(\d+)$/;
/** The messages of gai_strerror() for the DNS error codes of Node.js. */
const LOOKUP_WORDS: Readonly<Partial<Record<string, string>>> = {
  ENOTFOUND: UNKNOWN_HOST,
  EAI_AGAIN: 'Temporary failure in name resolution',
};

const print = (text: string): void => void process.stdout.write(text, 'latin1');
const printError = (text: string): void => void process.stderr.write(text, 'latin1');

export async function runProgram(identity: ProgramIdentity): Promise<void> {
  const words = argumentsAsBytes();
  // The title lets scripts find this process by name. Setting it overwrites the command line, which is read
  // first.
  process.title = identity.program;
  // Like Redis, this process keeps running when its stdout is closed.
  process.stdout.on('error', () => undefined);
  try {
    process.exitCode = await run(identity, process.argv.slice(2), words);
  } catch (error) {
    // STOPPED is not printed: it only means that the run has ended while this server was still running.
    if (Object(error).code !== 'STOPPED')
      printError(`${identity.program}: ${toByteString((error as Error).message)}\n`);
    process.exitCode = 1;
  }
  sayReady();
}

/**
 * Returns the exact bytes of the arguments. Node.js replaces invalid UTF-8, but /proc on Linux has the
 * original.
 */
function argumentsAsBytes(): ByteString[] {
  const argv = process.argv.slice(2);
  if (!argv.some((word) => word.includes('\ufffd')) || !existsSync(COMMAND_LINE))
    return argv.map(toByteString);
  return readFileSync(COMMAND_LINE, 'latin1')
    .split('\0')
    .slice(-argv.length - 1, -1);
}

async function run(
  identity: ProgramIdentity,
  argv: readonly string[],
  words: readonly ByteString[],
): Promise<number> {
  const { folder, program, image, portTool } = identity;
  if (portTool !== undefined) return await runPortTool(folder, portTool, argv);
  if (WANTS_REAL_SERVER in process.env) {
    printError(
      `this machine has no ${program}, and the stand-in of redis-test-cluster run is no real server\n`,
    );
    return NOT_FOUND;
  }
  // The background copy that `daemonize yes` starts can skip the steps below. Its parent has already told the
  // launcher that the program is used, and has handled options such as --version.
  if (AS_DAEMON in process.env) return await serve(identity, argv);
  const version = await callLauncher(folder, 'release', { program, image }).result;
  if (program.endsWith('-cli')) return await redisCli(words, cliEnvironment(version));
  return runSpecialOption(argv, version) ?? (await serve(identity, argv));
}

async function serve(identity: ProgramIdentity, given: readonly string[]): Promise<number> {
  const { folder, program, image, lacksModules = false } = identity;
  const [isDescriptor, descriptor = 0] = OWN_DESCRIPTOR.exec(given[0] ?? '') ?? [];
  const argv = isDescriptor ? ['-', ...given.slice(1)] : given;
  const readsStdin = argv[0] === '-' || argv.at(-1) === '-';
  const stdin = readsStdin ? readFileSync(Number(descriptor), 'latin1') : '';
  // The umask is set and restored, because process.umask() without an argument is deprecated.
  const umask = process.umask(0);
  process.umask(umask);
  const request = {
    umask,
    announcesStdin: readsStdin && !isDescriptor,
    ...{ image, lacksModules, stdin, folder: process.cwd(), pid: process.pid, isTty: isatty(1) },
    argv: program.endsWith('-sentinel') ? [...argv, '--sentinel'] : argv,
    isDaemon: AS_DAEMON in process.env,
  };
  const onEvent = ({ stdout, stderr, isUp, title }: CallEvent): void => {
    if (title !== undefined) setTitle(program, title);
    if (stdout !== undefined) print(stdout);
    if (stderr !== undefined) printError(stderr);
    if (isUp) sayReady();
    if (isUp && request.isDaemon) process.disconnect?.();
  };
  const { line, result } = callLauncher(folder, 'serve', request, onEvent);
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGCONT'] as const)
    process.on(signal, () => line.send({ signal }));
  process.on('SIGHUP', () => undefined);
  const code = await result;
  return code === 'daemonize' ? await daemonize(argv, stdin) : code;
}

/**
 * Starts a detached copy of this process, so that the pid file names a process that can be killed. It
 * resolves when the copy's server is ready or has failed.
 */
async function daemonize(argv: readonly string[], stdin: string): Promise<number> {
  const child = spawn(process.execPath, [process.argv[1] as string, ...argv], {
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
    env: { ...process.env, [AS_DAEMON]: '1' },
  });
  child.stdin?.on('error', () => undefined).end(stdin, 'latin1');
  await new Promise((done) => child.once('disconnect', done).once('error', done));
  child.unref();
  return 0;
}

/** Sets the process title as Redis does, for scripts such as `pkill -f 'redis-server.*:6380'`. */
function setTitle(program: string, title: string): void {
  // process.title also changes the name that killall matches, and only Linux allows restoring that name.
  if (process.platform !== 'linux') return;
  try {
    process.title = `${program} ${title}`;
    writeFileSync('/proc/self/comm', program);
  } catch {
    process.title = program;
  }
}

function sayReady(): void {
  const file = process.env[READY_FILE_VARIABLE];
  try {
    if (file !== undefined) writeFileSync(file, '');
  } catch {
    // The write fails if the launcher has ended and removed its folder.
  }
}

function cliEnvironment(version: RedisVersion): CliEnvironment {
  const password = process.env['REDISCLI_AUTH'] ?? process.env['VALKEYCLI_AUTH'];
  return {
    version,
    password: password === undefined ? undefined : toByteString(password),
    isTty: isatty(1),
    readInput: () => (isatty(0) ? null : readFileSync(0, 'latin1')),
    creation: {
      isConfirmed: process.env['REDISCLI_CLUSTER_YES'] === '1',
      readAnswer(length) {
        const bytes = Buffer.alloc(length);
        return bytes.toString('latin1', 0, readSync(0, bytes));
      },
      // This timer is on the clock of the run, so the wait is skipped while everything else is idle.
      sleep: (ms) => new Promise((wake) => setTimeout(wake, ms)),
    },
    readFile: (path) => textOfFile(fromByteString(path)),
    print,
    printError,
    // This connection is redirected to the launcher's nodes like that of any other process in the run.
    connect: ({ host, port, socket: path }, onData, onClose) =>
      new Promise((resolve) => {
        const socket = connect(path === null ? { host, port } : { path }, () =>
          resolve({
            ip: socket.remoteAddress,
            write: (bytes) => socket.write(bytes, 'latin1'),
            close: () => socket.destroy(),
          }),
        );
        socket.setEncoding('latin1').on('data', onData).once('close', onClose);
        socket.on('error', (error) => resolve(LOOKUP_WORDS[Object(error).code] ?? strerror(error)));
      }),
  };
}
