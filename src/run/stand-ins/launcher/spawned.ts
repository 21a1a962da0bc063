/** Runs the server of one redis-server process, for as long as that process lives. */
import { networkInterfaces } from 'node:os';
import { relative, resolve } from 'node:path';
import { addressKeyOf, PASS_THROUGH } from '../../../interception/addresses/address-book.js';
import {
  ANY_LOOPBACK_HOST,
  isLocalPortInUse,
  releaseHeldPort,
} from '../../../interception/addresses/own-servers.js';
import { canonicalHost, UNIX_SOCKET_PREFIX } from '../../../kit/routing-rules/hosts.js';
import { isPortInUse } from '../../../runtime/internals/sockets.js';
import type { ConfigLine, ConfigValues } from '../../../server/config/config.js';
import { resolveBindWildcard } from '../../../server/redis-server/wildcard.js';
import { fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import type { LauncherNodes } from '../../launcher/launcher-nodes.js';
import type { Image } from '../images/image.js';
import type { CallEvent, ServerRequest } from '../member/calls.js';
import type { StandInServerHost } from './host.js';
import { SignalWatch } from './signal-watch.js';

/** The process that has sent a request to the launcher. */
export interface RequestingProcess {
  /** Resolves when the calling process has closed its connection or exited. */
  readonly gone: Promise<void>;
  onSignal: ((signal: string) => void) | undefined;
  send(event: CallEvent): void;
  /**
   * Lets the launcher skip idle time again although this request is still open. Call it once the request only
   * waits, for example for the server to exit.
   */
  release(): void;
}

/**
 * The poll interval for SIGSTOP and SIGCONT. Each client request also checks, so clients see a stop at once.
 */
const SIGNAL_POLL_MS = 25;

/** Runs a server on behalf of a spawned redis-server process, and returns its exit code. */
export async function runServerForProcess(
  caller: RequestingProcess,
  { argv, folder, stdin, announcesStdin, pid, umask, isTty, isDaemon }: ServerRequest,
  image: Image,
  host: StandInServerHost,
  { nodes, notice }: { readonly nodes: LauncherNodes; notice(text: string): void },
): Promise<number | 'daemonize'> {
  let follow = (): void => undefined;
  let addresses: string[] = [];
  const giveUpAddresses = (): void => {
    for (const address of addresses) nodes.own(address, false);
  };
  const started = await host.start({
    ...{ image, argv, folder, announcesStdin, ip: '127.0.0.1', mayDetach: !isDaemon },
    source: {
      stdin,
      pathOf: (path) => resolve(folder, path),
      adapt: (lines) => lines.map((line) => fromFolder(line, folder)),
    },
    environment: {
      ...{ pid, umask, isTty, hasArguments: argv.length > 0 },
      print: (stdout) => caller.send({ stdout }),
      printError: (stderr) => caller.send({ stderr }),
    },
    beforeRequest: () => follow(),
    // Stop redirecting the server's addresses before it opens its ports. A client that is retrying connects
    // as soon as they are open.
    onConfigured(values) {
      const former = addresses;
      for (const port of [values.port, values['tls-port']]) releaseHeldPort(port);
      addresses = freeAddressesIn(values, folder, former);
      for (const address of former) if (!addresses.includes(address)) nodes.own(address, false);
      const { data, own } = nodes.redirector.book;
      const wasRedirected = (one: string): boolean =>
        (data.places[one]?.[0] ?? PASS_THROUGH) !== PASS_THROUGH && !own.stateOf(one);
      for (const address of addresses.filter(wasRedirected))
        notice(
          `A server has started at ${address}, which led to the launcher's nodes until then. What clients have written earlier stays on those nodes. To avoid this, list the address in the option passThrough.`,
        );
      for (const address of addresses) if (!former.includes(address)) nodes.own(address, true);
    },
  });
  if (typeof started !== 'object') {
    giveUpAddresses();
    return started;
  }
  const { server, ended } = started;
  const watch = new SignalWatch(pid);
  let wasStopped = false;
  follow = () => {
    const { state } = watch;
    if (state === 'killed') server.kill();
    else if ((state === 'stopped') !== wasStopped) {
      wasStopped = !wasStopped;
      server.setPaused(wasStopped);
    }
  };
  const timer = setInterval(follow, SIGNAL_POLL_MS).unref();
  void caller.gone.then(() => server.kill());
  caller.onSignal = (signal) => {
    follow();
    if (signal === 'SIGINT' || signal === 'SIGTERM') server.onSignal(signal);
  };
  caller.send({ isUp: true, title: processTitleOf(server.process.node.config.values, argv) });
  caller.release();
  try {
    return await ended;
  } finally {
    clearInterval(timer);
    watch.close();
    giveUpAddresses();
  }
}

/**
 * Returns the process title after the program's name, as Redis's default `proc-title-template` formats it.
 */
function processTitleOf(values: ConfigValues, argv: readonly string[]): string {
  if (!values['set-proc-title']) return argv.join(' ');
  const port = values.port || values['tls-port'];
  const address =
    port === 0 ? `unixsocket:${fromByteString(values.unixsocket)}` : `${values.bind[0] ?? '*'}:${port}`;
  return (
    address + (values['cluster-enabled'] ? ' [cluster]' : argv.includes('--sentinel') ? ' [sentinel]' : '')
  );
}

/**
 * Returns the addresses at which a new server will listen, so that clients can be let through to them. A port
 * that is already in use is left out. The new server will fail to bind it, and clients must not reach the
 * program that listens there.
 */
function freeAddressesIn(values: ConfigValues, folder: string, held: readonly string[]): string[] {
  const { port, 'tls-port': tlsPort, unixsocket, bind } = values;
  const ports = [port, tlsPort].filter((one) => one !== 0);
  const bound = bind.map((word) => resolveBindWildcard(word.replace(/^-/, '')));
  const isFree = (ip: string, one: number): boolean =>
    hostsOf(ip).some((host) => held.includes(addressKeyOf({ host, port: one }))) ||
    (canonicalHost(ip) === 'localhost' ? !isLocalPortInUse(one) : !isPortInUse(ip, one));
  const path = fromByteString(unixsocket);
  const paths = path === '' ? [] : [path, relative(folder, path), `./${relative(folder, path)}`];
  return [
    ...ports.flatMap((one) =>
      bound.flatMap((ip) => (isFree(ip, one) ? hostsOf(ip) : [])).map((host) => ({ host, port: one })),
    ),
    ...paths.map((one) => ({ host: UNIX_SOCKET_PREFIX + one, port: 0 })),
  ].map(addressKeyOf);
}

/** The hosts at which clients reach a server that is bound to this address. */
function hostsOf(ip: string): string[] {
  if (ip !== '0.0.0.0' && ip !== '::') return [canonicalHost(ip)];
  const isV4 = ip === '0.0.0.0';
  const ofMachine = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter(({ family, internal }) => !internal && (family === 'IPv4') === isV4)
    .map(({ address }) => canonicalHost(address));
  return ['localhost', ...ofMachine, ...(isV4 ? [ANY_LOOPBACK_HOST] : [])];
}

/**
 * Makes a socket or TLS path absolute, because the launcher's working directory is not the spawned process's.
 */
function fromFolder(line: ConfigLine, folder: string): ConfigLine {
  const [path = '', more] = line.args;
  const isPath = /^(unixsocket|tls-.*-(file|dir))$/.test(line.name) && path !== '' && more === undefined;
  return isPath ? { ...line, args: [toByteString(resolve(folder, fromByteString(path)))] } : line;
}
