/** The addresses at which a command is going to start Redis servers. */
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { resolve } from 'node:path';
import type { Variables } from '../addresses/environment.js';
import { isFree } from '../addresses/own-servers.js';
import { REDIS_PORT, SENTINEL_PORT } from '../addresses/urls.js';
import { type Address, canonicalHost, socketAt } from '../routing/hosts.js';
import { type Command, commandOf, nameOfProgram, scriptRunBy } from './commands.js';
import { settingsOf } from './server-settings.js';
import { spelledOut } from './spelled-out.js';

const SERVER = /^(redis|valkey|keydb)(-stack)?-(server|sentinel)([-.][\d.]+)?$|^dragonfly$/;
/** The depth of nested package scripts that is followed. */
const MAX_DEPTH = 3;
const OWN_PROGRAM = /redis-test-cluster([\\/]dist[\\/]src[\\/]cli\.js)?$/;

/** The addresses at which a command is going to start a Redis server. One that another server has is left out: the start will fail. */
export function serversStartedBy(command: Command, variables: Variables, depth = 0): Address[] {
  const { steps, folder, scriptAt } = command.script
    ? commandOf('sh', ['sh', '-c', spelledOut(command.script, command.parameters)], command.folder)
    : command;
  let present = folder;
  const variableOf = (name: string): string | undefined =>
    name === 'PWD' ? resolve(present) : variables[name];
  const expanded = (word: string): string =>
    word.replace(
      /\$(\w+)|\$\{(\w+)(?::?-([^}]*))?\}/g,
      (_, plain, braced, fallback) => variableOf(plain ?? braced) || (fallback ?? ''),
    );
  return steps
    .flatMap((given) => {
      const words = scriptAt < 0 ? given.map(String) : given.map(expanded);
      if (words[0] === 'cd') present = resolve(present, words[1] ?? '');
      const script = depth < MAX_DEPTH ? scriptRunBy(words, present) : undefined;
      return script ? serversStartedBy(script, variables, depth + 1) : listenersOf(words, present);
    })
    .filter(isFree);
}

function listenersOf(words: readonly string[], folder: string): Address[] {
  const [program = '', ...args] = words;
  const name = nameOfProgram(program);
  if (/^(docker|podman)$/.test(name)) return publishedBy(args);
  const own = words.findIndex((word) => OWN_PROGRAM.test(word));
  const [subcommand, ...rest] = own < 0 ? [] : words.slice(own + 1);
  if (subcommand === 'start') return settingsOf(rest, folder).port.map(local);
  if (subcommand !== 'server' && !SERVER.test(name)) return [];
  const given = subcommand === 'server' ? rest : args;
  if (given.some((word) => /^(-|-v|-h|--version|--help|--test-memory)$/.test(word))) return [];
  const { port, 'tls-port': securePort, unixsocket, dir, bind } = settingsOf(given, folder);
  const usual = name.includes('sentinel') || given.includes('--sentinel') ? SENTINEL_PORT : REDIS_PORT;
  // A flag whose value only the shell knows does not mean the usual port.
  const plainPort = port.at(-1) ?? (given.includes('--port') ? 0 : usual);
  const ports = [plainPort, ...securePort.slice(-1)].map(Number).filter((one) => one > 0);
  return [
    ...['localhost', ...otherHostsIn(bind.at(-1))].flatMap((host) =>
      ports.map((one) => ({ host, port: one })),
    ),
    // Each `dir` changes the working directory of the server before it listens.
    ...unixsocket.slice(-1).map((path) => socketAt(path, resolve(folder, ...dir))),
  ];
}

/** For `docker run -p 6380:6379 redis`. */
function publishedBy(args: readonly string[]): Address[] {
  const line = args.join(' ');
  if (!args.includes('run') || !/redis|valkey/.test(line)) return [];
  return [...line.matchAll(/ (?:-p|--publish)[ =]?(?:[\d.]+:)?(\d+):\d+/g)].map(([, port = '']) =>
    local(port),
  );
}

function local(port: string | number): Address {
  return { host: 'localhost', port: Number(port) || -1 };
}

/** The addresses of `bind` other than localhost. That of another machine stays redirected, since the server cannot listen there. */
function otherHostsIn(bind = ''): string[] {
  const isOfMachine = (host: string): boolean =>
    host.startsWith('127.') ||
    Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === host));
  return bind
    .split(/[\s"']+/)
    .map((word) => canonicalHost(word.replace(/^-/, '')))
    .filter((host) => isIP(host) !== 0 && isOfMachine(host));
}
