/** The time for which an application runs on the clock of one deployment. Calls that overlap share it. */
import type { Socket } from 'node:net';
import type { VirtualTime, VirtualTimeOptions } from '../../api/types/time.js';
import { toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import { areTimersFaked, holdProcessFor, nodeSockets } from '../../server/io/natives.js';
import type { Kit } from '../testkit/kit.js';
import { Application } from './application.js';
import type { Destination } from './connections.js';
import { current, inside } from './context.js';
import { Driver, type DriverHost, type DriverOptions } from './driver.js';
import { describePending } from './hang-report.js';
import { assertKnownRuntime } from './node-internals.js';
import { Waits } from './waits.js';

const CALL = 'inVirtualTime()';
const GLIDE =
  'valkey-glide keeps its sockets and timers in native code, so they cannot run in virtual time. Use it with advance() and waitFor(), and close it before this call.';
/** The default timeout, in addition to the longest timer and to all advances. */
const SPARE_MS = 3_600_000;
const MAX_HOLD_MS = 2000;
/** A runner's timeout says nothing about the cause, so a long stretch at real speed is reported before it. */
const WARN_AFTER_MS = 2500;

export interface ScopeOptions extends Pick<VirtualTimeOptions, 'maxHold' | 'outsidePeers'> {
  /** Default: the one of the deployment, so that its clients can be used in its next scope. */
  readonly application?: Application;
}

interface Action {
  readonly startMs: number;
  /** Undefined: the default. */
  readonly timeoutMs: number | undefined;
  fail(error: unknown): void;
}

const applications = new WeakMap<Kit, Application>();
const scopes = new WeakMap<Kit, Scope>();
let hasWarned = false;

export async function inVirtualTime<Result>(
  kit: Kit,
  action: (time: VirtualTime) => Result,
  options: VirtualTimeOptions,
): Promise<Awaited<Result>> {
  const timeoutMs = options.timeout === undefined ? undefined : toMilliseconds(options.timeout, 'timeout');
  const run = async (): Promise<Awaited<Result>> => {
    const scope = await Scope.open(kit, options);
    try {
      return await scope.run(action, timeoutMs);
    } finally {
      scope.close();
      await scope.closed;
    }
  };
  const outer = current();
  const isOther = outer !== undefined && outer !== scopes.get(kit)?.application;
  return await (isOther ? outer.work.hold(run(), `${CALL} of another deployment`) : run());
}

export class Scope implements DriverHost {
  readonly application: Application;
  readonly options: DriverOptions;
  /** While this returns true, only advance() and the other waits of the handle move the clock. */
  isBusy: () => boolean = () => false;
  /** After close(): resolves when the nodes serve a refused client again. */
  closed: Promise<void> | undefined;
  readonly #kit: Kit;
  readonly #waits: Waits;
  readonly #actions = new Set<Action>();
  readonly #returnClock: () => void;
  readonly #rejections: { dispose(): void }[] = [];
  #users = 0;
  #checkedTraffic = -1;

  /** Each call needs one close(). @throws RedisTestClusterError UNSUPPORTED, FAKED_TIMERS, STOPPED, IN_USE */
  static async open(kit: Kit, options: ScopeOptions = {}): Promise<Scope> {
    assertKnownRuntime();
    if (kit.members.some(({ ports }) => !ports.hasSockets))
      throw new RedisTestClusterError(
        'UNSUPPORTED',
        `${CALL}: the nodes of a simulation have no ports to connect to. Use sim.newClient(), or startCluster().`,
      );
    if (areTimersFaked())
      throw new RedisTestClusterError(
        'FAKED_TIMERS',
        `${CALL}: fake timers are on, and would never fire. Turn them off: the real ones run in virtual time here.`,
      );
    // A client that is still connecting outside finishes first, so that its use inside is noticed.
    if (!scopes.has(kit)) await kit.time.settle();
    kit.assertRunning();
    if (hasGlideClient(kit)) throw new RedisTestClusterError('UNSUPPORTED', `${CALL}: ${GLIDE}`);
    const scope = scopes.get(kit) ?? new Scope(kit, options);
    scope.#users++;
    return scope;
  }

  private constructor(kit: Kit, { application, maxHold = MAX_HOLD_MS, outsidePeers }: ScopeOptions) {
    this.#kit = kit;
    this.options = {
      maxHoldMs: toMilliseconds(maxHold, 'maxHold'),
      onlyReplies: outsidePeers === 'replies-only',
    };
    this.application = application ?? applications.get(kit) ?? new Application();
    if (application === undefined) applications.set(kit, this.application);
    this.#waits = new Waits(kit.pump);
    const isFlowing = kit.pump.mode === 'flowing';
    this.#returnClock = kit.time.handOver(this.#waits);
    try {
      if (isFlowing) kit.restartUnusedRun();
      this.application.enter({
        clock: kit.pump.clock,
        seed: kit.faults.random.nextUint32(),
        nameTables: [kit.nameTable],
        destinationAt: (port) => destinationAt(kit, port),
        belongsToNodes: (socket) => belongsToNodes(kit, socket),
        rejectCommandsOf: ({ localAddress, localPort }, reason) => {
          const client = { address: `${localAddress}:${localPort}` };
          this.#rejections.push(
            kit.clients.faults.inject(null, { error: `ERR ${CALL}: ${reason}` }, { client }),
          );
        },
        fail: (error) => this.#failAll(error),
      });
    } catch (error) {
      this.#returnClock();
      throw error;
    }
    scopes.set(kit, this);
    const driver = new Driver(kit, this.application, this.#waits, this);
    holdProcessFor(inside(this.application, () => driver.run())).catch((error) => this.#failAll(error));
  }

  /**
   * Runs an action inside. The clock jumps by itself only while one is running.
   * @param timeoutMs virtual time, without the time for which the application was frozen.
   * @throws RedisTestClusterError TIMEOUT, UNSUPPORTED; or what the action throws.
   */
  run<Result>(action: (time: VirtualTime) => Result, timeoutMs?: number): Promise<Awaited<Result>> {
    const { application } = this;
    const time: VirtualTime = { hold: (promise) => application.work.hold(promise, 'hold()') };
    return new Promise((resolve, reject) => {
      const running: Action = {
        startMs: application.clock.monotonicMs,
        timeoutMs,
        fail: (error) => {
          this.#actions.delete(running);
          reject(error);
        },
      };
      this.#actions.add(running);
      inside(application, async () => await action(time)).then((result) => {
        this.#actions.delete(running);
        resolve(result as Awaited<Result>);
      }, running.fail);
    });
  }

  /** Runs `work`, which may move the nodes' clock, while the application's clock and timers stand still. */
  async freeze<Result>(work: () => Result): Promise<Awaited<Result>> {
    const thaw = this.application.clock.freeze();
    try {
      return await work();
    } finally {
      thaw();
    }
  }

  /** The pending timers, blocked commands and real work, as lines of text. */
  describePending(): string {
    return describePending(this.#kit, this.application);
  }

  close(): void {
    if (--this.#users > 0) return;
    scopes.delete(this.#kit);
    this.application.leave();
    this.#returnClock();
    this.#waits.endDue(true);
    if (this.#rejections.length > 0) this.closed = this.#endRejections();
  }

  // For the driver

  get isOpen(): boolean {
    return this.#users > 0;
  }

  get msToTimeout(): number | null {
    if (this.#actions.size === 0 || !this.application.clock.isRunning || this.isBusy()) return null;
    return Math.max(0, Math.min(...[...this.#actions].map((action) => this.#leftMs(action))));
  }

  check(): boolean {
    const { size } = this.#actions;
    const { traffic } = this.#kit.pump;
    if (traffic !== this.#checkedTraffic && hasGlideClient(this.#kit)) this.application.refuse(GLIDE);
    this.#checkedTraffic = traffic;
    for (const action of this.#actions) {
      if (this.#leftMs(action) > 0) continue;
      const elapsedMs = this.application.clock.monotonicMs - action.startMs;
      action.fail(
        this.#hang(
          `still waiting after ${elapsedMs} ms of virtual time. If that is expected, raise the option timeout.`,
        ),
      );
    }
    return this.#actions.size < size;
  }

  onStuck(): void {
    this.#failAll(
      this.#hang(
        'nothing can happen any more: no timer is pending, and the nodes are idle. If it waits for something that was started outside, wrap that promise in hold().',
      ),
    );
  }

  onRealSpeed(reason: string, realMs: number): void {
    if (hasWarned || realMs < WARN_AFTER_MS) return;
    hasWarned = true;
    process.emitWarning(
      `${CALL}: time passes at real speed because of ${reason}. For a peer that only answers requests, such as a database, set outsidePeers: 'replies-only'. For a process or a worker that idles, call its unref().`,
      'RedisTestClusterWarning',
    );
  }

  #leftMs({ startMs, timeoutMs }: Action): number {
    const { clock, timers } = this.application;
    const limitMs = timeoutMs ?? SPARE_MS + timers.longestMs + this.#waits.askedMs;
    return startMs + Math.ceil(limitMs) - clock.monotonicMs;
  }

  #hang(reason: string): Error {
    return this.#kit.events.timeout(`${CALL}: ${reason}`, this.describePending());
  }

  #failAll(error: unknown): void {
    for (const action of this.#actions) action.fail(error);
  }

  /** The refused commands are still on their way. */
  async #endRejections(): Promise<void> {
    await this.#kit.time.settle();
    for (const rejection of this.#rejections) rejection.dispose();
  }
}

function hasGlideClient({ members }: Kit): boolean {
  for (const { isRunning, instance } of members)
    for (const { libName } of isRunning ? instance.node.sessions.values() : [])
      if (libName.startsWith('Glide')) return true;
  return false;
}

function belongsToNodes({ members, topology }: Kit, socket: Socket): boolean {
  if (nodeSockets.has(socket)) return true;
  const { localPort = -1 } = socket;
  return (
    localPort === topology.endpoint?.port ||
    members.some(({ ports }) => localPort === ports.port || localPort === ports.busPort)
  );
}

function destinationAt({ members, topology, network }: Kit, port: number): Destination | null {
  const find = () =>
    port === topology.endpoint?.port ? topology.endpoint.primary : members.find((node) => node.port === port);
  const host = find()?.host;
  if (host === undefined) return null;
  return {
    host,
    port,
    nextClientPort: () => network.nextEphemeralPort(),
    ports: () => {
      const node = find();
      return node?.isRunning === true && node.ports.admitsClients ? node.ports : null;
    },
  };
}
