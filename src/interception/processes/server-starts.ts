/** The addresses at which a command is going to start Redis servers. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { resolve } from 'node:path';
import { type Address, canonicalHost, unixSocketAddress } from '../../kit/routing-rules/hosts.js';
import { nameOfProgram, type ProgramCall, UNKNOWN_TEXT } from '../../shell/program-call.js';
import { REDIS_PORT, SENTINEL_PORT } from '../addresses/urls.js';
import { readFileStart } from './program-paths.js';
import { readServerSettings } from './server-settings.js';

const SERVER = /^(redis|valkey|keydb)(-stack)?-(server|sentinel)([-.][\d.]+)?$|^dragonfly$/;
const OWN_PROGRAM = /redis-test-cluster([\\/]dist[\\/]src[\\/]cli\.js)?$/;

export interface ServerCommandLine {
  readonly step: ProgramCall;
  /**
   * The addresses at which the server will listen. The list is empty if the command's text does not show
   * them.
   */
  readonly addresses: readonly Address[];
  readonly how: 'likely' | 'possible';
}

/** Describes the Redis server that a command starts, or returns null if it starts none. */
export function serverStartedBy(step: ProgramCall): ServerCommandLine | null {
  const addresses = listenAddressesOf(step.words, step.folder);
  return addresses && { step, addresses, how: step.isConditional ? 'possible' : 'likely' };
}

/**
 * Returns the addresses at which a command will listen, or null if it is not a Redis server.
 * @param words the program and its arguments.
 */
export function listenAddressesOf(words: readonly string[], folder: string): Address[] | null {
  const [program = '', ...args] = words;
  const name = nameOfProgram(program);
  if (/^(docker|podman)$/.test(name)) return publishedBy(args);
  const own = words.findIndex((word) => OWN_PROGRAM.test(word));
  const [subcommand, ...rest] = own < 0 ? [] : words.slice(own + 1);
  if (subcommand === 'start') return readServerSettings(rest, folder).port.map(local);
  if (subcommand !== 'server' && !SERVER.test(name)) return null;
  const given = subcommand === 'server' ? rest : args;
  if (given.some((word) => /^(-|-v|-h|--version|--help|--test-memory)$/.test(word))) return [];
  if (!given.includes('--port') && hidesPort(given, folder)) return [];
  const { port, 'tls-port': securePort, unixsocket, dir, bind } = readServerSettings(given, folder);
  const usual = name.includes('sentinel') || given.includes('--sentinel') ? SENTINEL_PORT : REDIS_PORT;
  // If --port is given but its value is unknown, the default port must not be assumed.
  const plainPort = port.at(-1) ?? (given.includes('--port') ? 0 : usual);
  const ports = [plainPort, ...securePort.slice(-1)].map(Number).filter((one) => one > 0 && one < 65_536);
  return [
    ...['localhost', ...otherHostsIn(bind.at(-1))].flatMap((host) =>
      ports.map((one) => ({ host, port: one })),
    ),
    // Each `dir` changes the working directory of the server before it listens.
    ...unixsocket.slice(-1).map((path) => unixSocketAddress(path, resolve(folder, ...dir))),
  ].filter(({ host }) => !host.includes(UNKNOWN_TEXT));
}

/**
 * Whether the server's port cannot be predicted: its configuration file is not written yet, or an unexpanded
 * variable could be `--port`.
 */
function hidesPort(args: readonly string[], folder: string): boolean {
  const [file = '--'] = args;
  if (!file.startsWith('-') && readFileStart(resolve(folder, file), 1) === '') return true;
  return args.some((word, at) => word.includes(UNKNOWN_TEXT) && !/^--(?!include$)/.test(args[at - 1] ?? ''));
}

/** Returns the host ports that a command such as `docker run -p 6380:6379 redis` publishes. */
function publishedBy(args: readonly string[]): Address[] | null {
  const line = args.join(' ');
  if (!args.includes('run') || !/redis|valkey/.test(line)) return null;
  return [...line.matchAll(/ (?:-p|--publish)[ =]?(?:[\d.]+:)?(\d+):\d+/g)].map(([, port = '']) =>
    local(port),
  );
}

function local(port: string | number): Address {
  return { host: 'localhost', port: Number(port) || -1 };
}

/**
 * Returns this machine's addresses in a `bind` directive, except localhost. The address of another machine
 * stays redirected, because the server cannot listen there.
 */
function otherHostsIn(bind = ''): string[] {
  const isOfMachine = (host: string): boolean =>
    host.startsWith('127.') ||
    Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === host));
  return bind
    .split(/[\s"']+/)
    .map((word) => canonicalHost(word.replace(/^-/, '')))
    .filter((host) => isIP(host) !== 0 && isOfMachine(host));
}
