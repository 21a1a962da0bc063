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
import { remoteAddressesOf } from '../kit/guard/early-connections.js';
import { onFirstCommand } from '../kit/guard/first-commands.js';
import { isCallerGuarded } from '../kit/guard/guard.js';
import { formatAddress, UNIX_SOCKET_PREFIX } from '../kit/routing/hosts.js';
import { watchFileEnd, watchImportsEnd } from '../runners/file-end.js';
import { socketIoStateOf } from '../runtime/internals/sockets.js';
import { outsideVirtualTime } from '../runtime/natives.js';
import { systemError } from '../runtime/net/system-errors.js';
import { Patches } from '../runtime/patches.js';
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
    const hasEnded = this.#isWatching ? undefined : watchFileEnd(dropEndedWatches);
    if (hasEnded !== undefined) this.#begin(hasEnded);
  }

  /**
   * Refuses such clients while the file's imports run, before it can call a hook. vitest loads them one by one, and
   * a module can await. Call it when an entry point with hooks is imported.
   */
  static refuseDuringImports(): void {
    const hasEnded = watchImportsEnd(dropEndedWatches);
    if (hasEnded !== undefined) new MissedClients('the hook or fixture', undefined).#begin(hasEnded);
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
    if (watches.size === 0) onFirstCommand(patches, check);
    watches.add(this.#watch);
  }
}

function dropEndedWatches(): void {
  for (const watch of watches) if (watch.hasEnded()) watches.delete(watch);
  if (watches.size === 0) patches.undo();
}

function check(socket: Socket): Error | undefined | Promise<Error | undefined> {
  dropEndedWatches();
  // A socket in memory leads to the nodes.
  if (socketIoStateOf(socket) === null || !isOutgoing(socket) || refusalOf(socket) === undefined)
    return undefined;
  const refuse = (): Error | undefined => {
    const text = refusalOf(socket);
    if (text === undefined) return undefined;
    warnOnce(text);
    return systemError('write', 'ECONNREFUSED', `: ${text}`);
  };
  const shared = sharedAddresses();
  if (shared.length === 0) return refuse();
  // A global setup or `start --exec` may have put the address of its nodes into the environment. A connection
  // records their addresses, even if it then fails because they are no cluster.
  const asked = shared.map((address) =>
    outsideVirtualTime(() => connectCluster(address)).then((handle) => handle.close()),
  );
  return Promise.allSettled(asked).then(refuse);
}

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
  // A setup file imports the hooks before it calls setUpTests().
  if (
    all.length === 0 ||
    isCallerGuarded() ||
    addresses.some((one) => isAddressOfNodes(one) || book.isMeantAsReal(one))
  )
    return undefined;
  for (const address of addresses) {
    const [, , source] = book.placeOf(address) ?? [];
    if (source === undefined) continue;
    const place = formatAddress(address);
    const origin = source === 'port' ? '' : `, the address in ${source.slice(1)},`;
    return `A connection to ${place}${origin} was refused before its first command, because it has missed the nodes of ${all.at(-1)?.owner.call} and may reach a real Redis. Hooks and fixtures redirect nothing. If your application reads its address on import, use the setup entry or run: see "Test your application" in node_modules/redis-test-cluster/docs/applications.md. If the real server is meant, give the hook or fixture the option passThrough: ['${place}'].`;
  }
  return undefined;
}
