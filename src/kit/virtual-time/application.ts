/** The user's code in virtual time: its clock, timers, connections and real work. It can outlive a scope and enter the next one. */
import { syncBuiltinESMExports } from 'node:module';
import type { Socket } from 'node:net';
import { RedisTestClusterError } from '../../base/error.js';
import { nextTurn } from '../../server/io/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';
import type { NameTable } from '../testkit/names/name-table.js';
import { ApplicationClock } from './application-clock.js';
import { Connections, type Destination } from './connections.js';
import { type ApplicationParts, active, inside, trackAsyncResources } from './context.js';
import { patchClocks, patchRandomness, patchWebAssembly, patchWebCrypto } from './globals.js';
import { patchNames } from './named-sockets.js';
import { wireStateOf } from './node-internals.js';
import { Patches } from './patches.js';
import { RealSockets } from './real-sockets.js';
import { RealWork } from './real-work.js';
import { SeededRandomness } from './seeded-randomness.js';
import { leadsTo, patchSockets } from './sockets.js';
import { patchThreads, patchVitest } from './threads.js';
import { Timers } from './timers.js';

/** The scope that an application is in. */
export interface Host {
  readonly clock: VirtualClock;
  readonly seed: number;
  readonly nameTables: readonly NameTable[];
  destinationAt(port: number): Destination | null;
  /** The socket is a node's end of a connection. */
  belongsToNodes(socket: Socket): boolean;
  /** The nodes answer this client with an error until the scope has ended. */
  rejectCommandsOf(socket: Socket, reason: string): void;
  /** Ends the scope with an error. */
  fail(error: Error): void;
}

const patches = new Patches();

export class Application implements ApplicationParts {
  /** Connections to the nodes belong to it wherever they are opened, also by a client that was created outside. */
  readonly adoptsConnections: boolean;
  /** Grows with each setImmediate() and each new timer. */
  activity = 0;
  isActive = false;
  random = new SeededRandomness(0);
  readonly clock = new ApplicationClock();
  readonly timers = new Timers(this.clock, (run) => this.#inside(run));
  readonly work = new RealWork();
  readonly sockets = new RealSockets();
  readonly connections = new Connections(
    (run) => this.#inside(run),
    () => this.#exchangeWithoutScope(),
  );
  #host: Host | null = null;
  #keepers = 0;
  #isExchanging = false;

  constructor({ adoptsConnections = false } = {}) {
    this.adoptsConnections = adoptsConnections;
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
    this.random = new SeededRandomness(host.seed);
    this.clock.attach(host.clock, this.isActive);
    this.timers.longestMs = 0;
    if (this.isActive) return;
    if (active.size === 0) install();
    active.add(this);
    this.isActive = true;
    this.timers.readopt();
  }

  leave(): void {
    this.#host = null;
    this.clock.detach();
    if (this.#keepers === 0) this.#deactivate();
    this.#exchangeWithoutScope();
  }

  get nameTables(): readonly NameTable[] {
    return this.#host?.nameTables ?? [];
  }

  destinationAt(port: number | undefined): Destination | null {
    return port === undefined ? null : (this.#host?.destinationAt(port) ?? null);
  }

  belongsToNodes(socket: Socket): boolean {
    return this.#host?.belongsToNodes(socket) === true;
  }

  onRealWrite(socket: Socket): void {
    if (wireStateOf(socket) === null || this.belongsToNodes(socket)) return;
    if (this.adoptsConnections || !this.#leadsToNode(socket)) {
      this.sockets.onWrite(socket);
      return;
    }
    const reason = `a client that connected to ${socket.remoteAddress}:${socket.remotePort} before the call was used inside, and its timers run in real time. Create the client inside.`;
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
  }

  #inside(run: () => void): void {
    if (this.isActive) inside(this, run);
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

function install(): void {
  patches.onUndo(syncBuiltinESMExports);
  trackAsyncResources(patches);
  patchClocks(patches);
  patchRandomness(patches);
  patchWebAssembly(patches);
  patchWebCrypto(patches);
  patchSockets(patches);
  patchNames(patches);
  patchThreads(patches);
  patchVitest(patches);
  syncBuiltinESMExports();
}
