/** Notes the servers that the suite starts, in this thread or as a child process. Their addresses are not redirected. */
import { subscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import { isIP, type Server, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { resolve } from 'node:path';
import { isPortInUse } from '../../runtime/internals/sockets.js';
import type { Patches } from '../../runtime/patches.js';
import { type Command, commandOf, nameOfProgram, scriptRunBy } from '../processes/commands.js';
import { spelledOut } from '../processes/spelled-out.js';
import { type Address, canonicalHost, isSame, socketAt, UNIX } from '../routing/hosts.js';
import { type AddressBook, keyOf } from './address-book.js';
import type { Variables } from './environment.js';
import { settingsOf } from './server-settings.js';
import { REDIS_PORT, SENTINEL_PORT } from './urls.js';

const SERVER = /^(redis|valkey|keydb)(-stack)?-(server|sentinel)([-.][\d.]+)?$|^dragonfly$/;
/** The depth of nested package scripts that is followed. */
const MAX_DEPTH = 3;
const OWN_PROGRAM = /redis-test-cluster([\\/]dist[\\/]src[\\/]cli\.js)?$/;

export function noteListeners(patches: Patches, bookOf: () => AddressBook | undefined): void {
  const served = new WeakSet<object>();
  subscribe('net.server.socket', (message) => {
    served.add(Object(Reflect.get((message as { socket: Socket }).socket, 'server')));
  });
  patches.intercept('net.Server.prototype.listen', (real, self, args) => {
    const book = bookOf();
    const listener = self as Server;
    if (book === undefined) return real.apply(self, args);
    const { data } = book;
    const isChosen = Number(Object(args[0]).port ?? args[0]) > 0;
    const note = (): void => {
      const address = addressOf(listener, isChosen);
      if (address === undefined) return;
      // An address that the environment has already is redirected again after a check that its port is free.
      if (isChosen) book.remember(book.named.filter((named) => isSame(named, address)));
      const key = keyOf(address);
      const before = data.own[key];
      data.own[key] = 'open';
      listener.once('close', () => {
        // The newest come last.
        delete data.own[key];
        data.own[key] = served.has(listener) || before === 'server' ? 'server' : 'closed';
      });
    };
    const result = real.apply(self, args);
    // Without a host to look up, the port is bound already, and a client may connect before the event.
    if (isChosen && listener.listening) note();
    else listener.prependOnceListener('listening', note);
    return result;
  });
}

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

export function isFree({ host, port }: Address): boolean {
  if (port === 0) return !existsSync(host.slice(UNIX.length));
  return isIP(host) === 0 ? !isLocalPortInUse(port) : !isPortInUse(host, port);
}

export function isLocalPortInUse(port: number): boolean {
  return ['127.0.0.1', '::1', '0.0.0.0'].some((address) => isPortInUse(address, port));
}

/** @param isChosen the caller has asked for this port. @returns undefined if a client of that address could reach another server. */
function addressOf(listener: Server, isChosen: boolean): Address | undefined {
  const bound = listener.address();
  if (bound === null) return undefined;
  if (typeof bound === 'string') return socketAt(bound);
  const { address, port } = bound;
  if (isChosen && address === '::1' && isPortInUse('127.0.0.1', port)) return undefined;
  return { host: canonicalHost(address), port };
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
