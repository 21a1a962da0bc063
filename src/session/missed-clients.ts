/**
 * Refuses a Redis client that has missed the nodes of a hook or fixture, and would send its commands to the
 * application's usual Redis.
 */
import type { Socket } from 'node:net';
import { checkValue } from '../api/check-value.js';
import { readEnvVariable } from '../base/environment.js';
import { ADDRESS_VARIABLE, connectCluster } from '../index.js';
import { AddressBook, PASS_THROUGH } from '../kit/addresses/address-book.js';
import type { Variables } from '../kit/addresses/environment.js';
import { isAddressOfNodes } from '../kit/addresses/own-servers.js';
import { startsWithRedisCommand } from '../kit/guard/clients.js';
import { remoteAddressesOf } from '../kit/guard/early-connections.js';
import { isCallerGuarded } from '../kit/guard/guard.js';
import { formatAddress, UNIX_SOCKET_PREFIX } from '../kit/routing/hosts.js';
import { watchFileEnd } from '../runners/file-end.js';
import { bytesOfWrite, connectionOf, socketIoStateOf } from '../runtime/internals/sockets.js';
import { outsideVirtualTime } from '../runtime/natives.js';
import { systemError } from '../runtime/net/system-errors.js';
import { Patches } from '../runtime/patches.js';
import type { PatchHandler } from '../runtime/registry.js';
import { warnOnce } from '../runtime/warn-once.js';
import { addressListOption } from './address-option.js';
import { isOutgoing } from './other-servers.js';

/** The application may have read a variable that the test file replaces before it calls the hook. */
const variablesAtImport: Variables = { ...process.env };

interface Watch {
  readonly owner: MissedClients;
  readonly variables: Variables;
  hasEnded(): boolean;
}

/** The hooks and fixtures of a file share one patch, so that the `passThrough` of each applies to all. */
const watches = new Set<Watch>();
const patches = new Patches();
/** Connections. No listener marks their end, because one on stderr would keep a finished Jest file in memory. */
let checked = new WeakSet<object>();

export class MissedClients {
  readonly call: string;
  readonly passThrough: readonly string[] | undefined;
  /** The address of shared nodes, if it is not the one in the environment. */
  readonly sharedAddress: string | undefined;
  #watch: Watch | undefined;

  /** @throws RedisTestClusterError INVALID_ARGUMENT */
  constructor(call: string, passThrough: readonly string[] | undefined, sharedAddress?: string) {
    if (passThrough !== undefined) checkValue(call, addressListOption(), passThrough, 'passThrough');
    this.call = call;
    this.passThrough = passThrough;
    this.sharedAddress = sharedAddress;
  }

  /** Refuses such clients until the end of the file that is being loaded, if the runner shows that end. */
  refuseInFile(): void {
    const hasEnded = this.#isWatching ? undefined : watchFileEnd();
    if (hasEnded !== undefined) this.#begin(hasEnded);
  }

  /** Refuses such clients, unless refuseInFile() does so already. @returns a function that ends this. */
  refuseForNow(): () => void {
    let hasEnded = false;
    if (!this.#isWatching) this.#begin(() => hasEnded);
    return () => {
      hasEnded = true;
      dropEndedWatches();
    };
  }

  get #isWatching(): boolean {
    return this.#watch?.hasEnded() === false;
  }

  #begin(hasEnded: () => boolean): void {
    this.#watch = { owner: this, variables: { ...process.env }, hasEnded };
    dropEndedWatches();
    // The setup entry and `run` redirect these clients.
    if (isCallerGuarded()) return;
    if (watches.size === 0) {
      checked = new WeakSet();
      patches.intercept('net.Socket.prototype._writeGeneric', checkFirstWrite);
    }
    watches.add(this.#watch);
  }
}

function dropEndedWatches(): void {
  for (const watch of watches) if (watch.hasEnded()) watches.delete(watch);
  if (watches.size === 0) patches.undo();
}

const checkFirstWrite: PatchHandler = (real, self, args) => {
  const socket = self as Socket;
  // Node.js repeats the write of a connecting socket after it has connected.
  if (socket.connecting || checked.has(connectionOf(socket))) return real.apply(self, args);
  dropEndedWatches();
  const bytes = Buffer.concat(bytesOfWrite(args));
  // A socket in memory leads to the nodes.
  const isCommand =
    watches.size > 0 &&
    startsWithRedisCommand(bytes) &&
    socketIoStateOf(socket) !== null &&
    isOutgoing(socket);
  const proceed = (): unknown => {
    const text = isCommand ? refusalOf(socket) : undefined;
    if (text === undefined) {
      if (bytes.length > 0) checked.add(connectionOf(socket));
      return real.apply(self, args);
    }
    warnOnce(text);
    const error = systemError('write', 'ECONNREFUSED', `: ${text}`);
    socket.destroy(error);
    return (args.at(-1) as (error: Error) => void)(error);
  };
  const shared = isCommand ? sharedAddresses() : [];
  if (shared.length === 0 || refusalOf(socket) === undefined) return proceed();
  // A global setup or `start --exec` may have put the address of its nodes into the environment. A connection
  // records their addresses, even if it then fails because they are no cluster.
  const asked = shared.map((address) =>
    outsideVirtualTime(() => connectCluster(address)).then((handle) => handle.close()),
  );
  return void Promise.allSettled(asked).then(proceed);
};

function sharedAddresses(): string[] {
  const all = [readEnvVariable(ADDRESS_VARIABLE), ...[...watches].map(({ owner }) => owner.sharedAddress)];
  return [...new Set(all)].flatMap((address) => address || []);
}

function refusalOf(socket: Socket): string | undefined {
  const all = [...watches];
  const book = new AddressBook(() => [variablesAtImport, ...all.map(({ variables }) => variables)]);
  for (const { owner } of all) book.list(owner.passThrough, PASS_THROUGH);
  // A connected Unix socket does not show its path.
  const addresses =
    socket.remotePort === undefined
      ? book.named.filter(({ host }) => host.startsWith(UNIX_SOCKET_PREFIX))
      : remoteAddressesOf(socket);
  if (all.length === 0 || addresses.some((one) => isAddressOfNodes(one) || book.isMeantAsReal(one)))
    return undefined;
  for (const address of addresses) {
    const [, , source] = book.placeOf(address) ?? [];
    if (source === undefined) continue;
    const place = formatAddress(address);
    const origin = source === 'port' ? '' : `, the address in ${source.slice(1)},`;
    return `A connection to ${place}${origin} was refused before its first command, because it has missed the nodes of ${all[0]?.owner.call} and may reach a real Redis. Hooks and fixtures redirect nothing. If your application reads its address on import, use the setup entry or run: see "Test your application" in node_modules/redis-test-cluster/docs/applications.md. If the real server is meant, give the hook or fixture the option passThrough: ['${place}'].`;
  }
  return undefined;
}
