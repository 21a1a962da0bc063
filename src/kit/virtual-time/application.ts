/** The user's code in virtual time: its clock, timers, connections and real work. It can outlive a scope and enter the next one. */
import { syncBuiltinESMExports } from 'node:module';
import type { Socket } from 'node:net';
import { RedisTestClusterError } from '../../base/error.js';
import { nextTurn } from '../../server/io/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';
import type { NameTable } from '../testkit/names/name-table.js';
import { ApplicationClock } from './application-clock.js';
import { patchClocks } from './clocks.js';
import { Connections, type Destination } from './connections.js';
import { type ApplicationParts, active, enterCallback, inside, trackAsyncResources } from './context.js';
import { patchRandomness, patchWebAssembly, patchWebCrypto } from './globals.js';
import { patchNames } from './named-sockets.js';
import { wireStateOf } from './node-internals.js';
import { isHandlerOfOutsideServer, noteClient, patchServers } from './own-servers.js';
import { Patches } from './patches.js';
import { patchOutsidePeers, RealSockets } from './real-sockets.js';
import { RealWork } from './real-work.js';
import { SeededRandomness } from './seeded-randomness.js';
import { leadsTo, patchSockets } from './sockets.js';
import { patchThreads, patchVitest } from './threads.js';
import { Timers } from './timers.js';
import { Transit } from './transit.js';

/** The scope that an application is in. */
export interface Host {
  readonly clock: VirtualClock;
  readonly seed: number;
  /** The nodes' start time, if the monotonic clocks must show the same values in every run. */
  readonly fixedStartMs: number | null;
  readonly nameTables: readonly NameTable[];
  destinationAt(port: number): Destination | null;
  /** The socket is a node's end of a connection. */
  belongsToNodes(socket: Socket): boolean;
  /** The nodes answer this client with an error until the scope has ended. */
  rejectCommandsOf(socket: Socket, reason: string): void;
  /** Ends the scope with an error. */
  fail(error: Error): void;
}

/** While an application is active. */
const patches = new Patches();
/** While one is active or lingers: the async context, and what connects a client. */
const lastingPatches = new Patches();
const present = new Set<Application>();

export class Application implements ApplicationParts {
  /** Connections to the nodes belong to it wherever they are opened, also by a client that was created outside. */
  readonly adoptsConnections: boolean;
  /** It is that of a whole file. */
  readonly isAmbient: boolean;
  /** Grows with each setImmediate() and each new timer. */
  activity = 0;
  isActive = false;
  random = new SeededRandomness(0);
  readonly clock = new ApplicationClock();
  readonly timers = new Timers(this.clock, (run) => this.#inside(run));
  readonly work = new RealWork(() => enterCallback(this));
  readonly sockets: RealSockets = new RealSockets(this);
  readonly connections = new Connections(
    (run) => this.#inside(run),
    () => this.#exchangeWithoutScope(),
    new Transit(this.clock),
  );
  #host: Host | null = null;
  /** Also between scopes, while it lingers. */
  #lastHost: Host | null = null;
  #lingers = false;
  #keepers = 0;
  #isExchanging = false;

  constructor({ adoptsConnections = false, isAmbient = false } = {}) {
    this.adoptsConnections = adoptsConnections;
    this.isAmbient = isAmbient;
  }

  /**
   * Between scopes its code runs in real time, but reconnects in memory, and the next scope takes over the timers it has set.
   * @returns a function that ends this.
   */
  linger(): () => void {
    this.#lingers = true;
    return () => {
      this.#lingers = false;
      if (!this.isActive) this.#withdraw();
    };
  }

  get isLingering(): boolean {
    return this.#lingers && !this.isActive;
  }

  /** Until this is disposed, its clock and timers stand still between scopes instead of returning to real time. */
  keep(): Disposable {
    this.#keepers++;
    return {
      [Symbol.dispose]: () => {
        if (--this.#keepers === 0 && this.#host === null) this.#deactivate();
      },
    };
  }

  enter(host: Host): void {
    if (this.#host !== null)
      throw new RedisTestClusterError(
        'IN_USE',
        'this application is already on the clock of another deployment',
      );
    this.#host = host;
    this.#lastHost = host;
    this.random = new SeededRandomness(host.seed);
    this.clock.attach(host.clock, this.isActive, host.fixedStartMs);
    this.timers.longestMs = 0;
    if (this.isActive) return;
    if (present.size === 0) installLasting();
    present.add(this);
    if (active.size === 0) install();
    active.add(this);
    this.isActive = true;
    this.timers.readopt();
  }

  leave(): void {
    this.#host = null;
    if (!this.#lingers) this.#lastHost = null;
    this.clock.detach();
    this.connections.transit.roundTripMs = 0;
    if (this.#keepers === 0) this.#deactivate();
    this.#exchangeWithoutScope();
  }

  get nameTables(): readonly NameTable[] {
    return this.#lastHost?.nameTables ?? [];
  }

  destinationAt(port: number | undefined): Destination | null {
    return port === undefined ? null : (this.#lastHost?.destinationAt(port) ?? null);
  }

  belongsToNodes(socket: Socket): boolean {
    return this.#host?.belongsToNodes(socket) === true;
  }

  onRealWrite(socket: Socket): void {
    if (wireStateOf(socket) === null || this.belongsToNodes(socket)) return;
    // A whole file has no call to refuse. The nodes are then a peer outside, and time passes at real speed.
    if (this.adoptsConnections || this.isAmbient || !this.#leadsToNode(socket)) {
      if (!this.isAmbient) noteClient(socket, this);
      this.sockets.onWrite(socket);
      return;
    }
    // The nodes read it in the next turn of the event loop.
    this.activity++;
    if (isHandlerOfOutsideServer()) return;
    const reason = `a client that connected to ${socket.remoteAddress}:${socket.remotePort} before the call was used inside, and its timers run in real time. Create the client inside: import its module there, or give it lazyConnect. Or run the whole file in virtual time, with redis-test-cluster/setup.`;
    this.#host?.rejectCommandsOf(socket, reason);
    this.refuse(reason);
  }

  /** Code inside listens to a socket, which may have been opened outside. */
  onRealRead(socket: Socket): void {
    if (wireStateOf(socket) !== null && !this.belongsToNodes(socket) && !this.#leadsToNode(socket))
      this.sockets.add(socket, false);
  }

  refuse(reason: string): void {
    this.#host?.fail(new RedisTestClusterError('UNSUPPORTED', `inVirtualTime(): ${reason}`));
  }

  #leadsToNode({ remoteAddress = '', remotePort }: Socket): boolean {
    const destination = this.destinationAt(remotePort);
    return destination !== null && leadsTo(remoteAddress, destination);
  }

  #deactivate(): void {
    if (!this.isActive) return;
    this.isActive = false;
    this.timers.release();
    this.work.forgetRequests();
    active.delete(this);
    if (active.size === 0) patches.undo();
    if (!this.#lingers) this.#withdraw();
  }

  #withdraw(): void {
    this.#lastHost = null;
    if (present.delete(this) && present.size === 0) lastingPatches.undo();
  }

  #inside(run: () => void): void {
    if (this.isActive || this.#lingers) inside(this, run);
    else run();
  }

  /** A connection keeps working after its scope has ended, so that a hook can close the client. */
  #exchangeWithoutScope(): void {
    if (this.#host !== null || this.#isExchanging || !this.connections.hasPending) return;
    this.#isExchanging = true;
    nextTurn(() => {
      this.#isExchanging = false;
      if (this.#host === null) this.connections.exchange(false);
    });
  }
}

function installLasting(): void {
  lastingPatches.onUndo(syncBuiltinESMExports);
  trackAsyncResources(lastingPatches);
  patchSockets(lastingPatches);
  patchOutsidePeers(lastingPatches, active);
  patchNames(lastingPatches);
}

function install(): void {
  patches.onUndo(syncBuiltinESMExports);
  patchClocks(patches);
  patchRandomness(patches);
  patchWebAssembly(patches);
  patchWebCrypto(patches);
  patchServers(patches);
  patchThreads(patches);
  patchVitest(patches);
  syncBuiltinESMExports();
}
