/**
 * Decides when each command of the clients runs. Commands wait while the cluster is being changed, for
 * example by a failover, so clients notice the change in progress only as a delay.
 */

import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { nextLoopTurn } from '../../runtime/natives.js';
import type { FaultSchedule } from '../schedule.js';
import type { Secrets } from '../secrets.js';
import type { CommandFacts, TracedCommand } from '../trace.js';
import { BusyPollThrottle } from './busy-polls.js';
import {
  type ConnectionOwner,
  InterceptedConnection,
  type InterceptedRequest,
} from './intercepted-connection.js';
import type { TraceRecorder } from './recorder.js';
import type { RunClock } from './run-clock.js';

/** A client in this process reacts to a reply within this many turns of the event loop, even if it has to connect first. */
const QUIET_TURNS = 4;
/** A client that never becomes quiet, such as one in a loop of commands, delays the next step by at most this many turns. */
const MAX_TURNS = 200;
/**
 * A command runs at the latest when this many others have overtaken it, so that a busy loop starves nobody.
 */
const MAX_OVERTAKERS = 100;
const LONGEST_ORDER = 16;

export interface SchedulerHooks {
  /** Handles the connection's next command if a fault can target it: runs it, delays it or starts a fault. */
  onTarget(connection: InterceptedConnection, request: InterceptedRequest): void;
  /** Handles the connection's next command if no fault can target it. */
  onOther(connection: InterceptedConnection, request: InterceptedRequest): void;
  onPush: ConnectionOwner['onPush'];
  /** Called when no command is ready to run. */
  onIdle(): void;
  onError(error: unknown): void;
  /** Called in each turn of the event loop while the dispatcher waits for the clients to become idle. */
  onTurn(): Promise<void> | undefined;
}

export class CommandScheduler {
  /** Records which command ran first each time that several arrived together. */
  readonly order: string[] = [];
  isAmbiguous = false;
  leftArrivalOrder = false;
  hasUnseenCommands = false;
  /** The open connections, oldest first. */
  readonly connections = new Set<InterceptedConnection>();
  /**
   * The connections whose commands are being delayed, by a fault or by a rerun that tests a suspected cause.
   */
  readonly held = new Set<InterceptedConnection>();
  /** Nodes at which a fault has closed a connection. */
  readonly interrupted = new Set<TestNode>();
  /** The frozen nodes. New connections to them carry no data. */
  readonly frozen = new Set<TestNode>();
  /** If set, this function closes each new connection right after it is accepted. */
  closeNewConnection: ((connection: InterceptedConnection) => void) | null = null;
  readonly #handle: Deployment;
  readonly #recorder: TraceRecorder;
  readonly #hooks: SchedulerHooks;
  readonly #clock: RunClock;
  readonly #polls: BusyPollThrottle;
  /** The condition checks of pending until() calls, which run after each command or job. */
  readonly #waiters = new Set<() => void>();
  readonly #isSerial: boolean;
  readonly #plannedOrder: readonly string[];
  /** Connections that may have something to do, in the order of arrival. */
  readonly #active = new Set<InterceptedConnection>();
  readonly #jobs: (() => unknown)[] = [];
  /**
   * The connection being served. It keeps its turn for as long as it has commands, as a pipeline does on a
   * server.
   */
  #current: InterceptedConnection | null = null;
  #lastRun: TracedCommand | null = null;
  #epoch = 0;
  #activity = 0;
  /**
   * How many turns of the event loop settle() has found the dispatcher busy. Each also increments
   * `#activity`, so this count is subtracted to get the real traffic.
   */
  #busyTurns = 0;
  #driving: Promise<void> | null = null;
  #isInJob = false;
  #isStopped = false;

  constructor(
    handle: Deployment,
    schedule: FaultSchedule,
    recorder: TraceRecorder,
    secrets: Secrets,
    clock: RunClock,
    hooks: SchedulerHooks,
  ) {
    this.#handle = handle;
    this.#recorder = recorder;
    this.#hooks = hooks;
    this.#clock = clock;
    this.#polls = new BusyPollThrottle(clock, () => this.wake());
    this.#isSerial = schedule.isSerial;
    this.#plannedOrder = schedule.order;
    const owner: ConnectionOwner = {
      clockController: handle.kit.clockController,
      secrets,
      arrival: () => ({
        epoch: this.#epoch,
        follows: this.#lastRun,
        atMs: clock.nowMs(),
        step: recorder.step,
      }),
      onPush: hooks.onPush,
      onActivity: (connection) => {
        this.#active.add(connection);
        this.wake();
      },
    };
    let count = 0;
    handle.kit.clients.interceptConnections((node) => (transport, connect) => {
      const connection = new InterceptedConnection(owner, ++count, node, transport, connect);
      connection.isReconnecting = this.interrupted.delete(node);
      this.connections.add(connection);
      recorder.onOpened(connection);
      if (this.frozen.has(node)) connection.silence();
      this.closeNewConnection?.(connection);
      this.#activity++;
      if (this.#waiters.size > 0) this.wake();
      return connection;
    });
  }

  get isIdle(): boolean {
    return this.#driving === null;
  }

  /**
   * Runs `job` while the commands of all clients wait. The returned promise resolves even if `job` throws.
   */
  exclusively(job: () => unknown): Promise<void> {
    return new Promise((resolve) => {
      this.#jobs.push(async () => {
        this.#isInJob = true;
        try {
          if (!this.#isStopped) await this.#clock.freeze(job);
        } finally {
          this.#isInJob = false;
          resolve();
        }
      });
      this.wake();
    });
  }

  /** Closes a connection as a fault. Its queued commands never run. */
  disconnect(connection: InterceptedConnection): void {
    this.interrupted.add(connection.node);
    connection.end('end');
  }

  /** Stops delaying a connection, and runs its command next. */
  release(connection: InterceptedConnection): void {
    this.held.delete(connection);
    this.#current = connection;
    this.wake();
  }

  /** Starts a timer on the clients' clock that wakes the dispatcher when it fires. */
  startTimer(delayMs: number): { readonly isDue: boolean; cancel(): void } {
    const { cancel } = this.#clock.after(delayMs, () => {
      timer.isDue = true;
      this.wake();
    });
    const timer = { isDue: false, cancel };
    return timer;
  }

  /** Resolves when the condition holds, or after `limitMs` on the clients' clock. */
  async until(holds: () => boolean, limitMs?: number): Promise<void> {
    if (holds() || this.#isStopped) return;
    const timer = limitMs === undefined ? null : this.startTimer(limitMs);
    await new Promise<void>((resolve) => {
      const check = (): void => {
        if (!holds() && timer?.isDue !== true && !this.#isStopped) return;
        this.#waiters.delete(check);
        timer?.cancel();
        resolve();
      };
      this.#waiters.add(check);
    });
  }

  wake(): void {
    this.#activity++;
    // Dispatch in a microtask, because a node may call this while it runs a command.
    this.#driving ??= Promise.resolve().then(() => this.#drive());
  }

  /** Resolves when the clients have reacted to everything so far, or after MAX_TURNS if they keep sending. */
  settle(): Promise<void> {
    return this.#untilQuiet(() => {
      if (this.isIdle) return;
      this.#activity++;
      this.#busyTurns++;
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#driving;
    for (const check of this.#waiters) check();
  }

  async #drive(): Promise<void> {
    for (let seen = -1; seen !== this.#activity || this.#jobs.length > 0; ) {
      try {
        const job = this.#jobs.shift();
        if (job !== undefined) await job();
        else if (this.#isStopped) break;
        else seen = (await this.#step()) ?? -1;
        for (const check of this.#waiters) check();
      } catch (error) {
        this.#isStopped = true;
        this.#hooks.onError(error);
      }
    }
    this.#lastRun = null;
    this.#driving = null;
  }

  /**
   * Runs the next command, if there is one.
   * @returns null if there may be more to do. Otherwise it returns the current value of `#activity`, so that
   * the caller can tell whether anything has arrived since.
   */
  async #step(): Promise<number | null> {
    this.#passOthers();
    if (this.#recorder.phase === 'during' && this.#jobs.length === 0 && !this.#isReady(this.#current)) {
      this.#current = null;
      await this.#untilQuiet(() => {
        this.#passOthers();
        // Count waiting commands as traffic, so that advance() does not move the clock before they have run.
        if (this.#ready.length > 0) this.#handle.kit.clockController.traffic++;
      });
      this.#passOthers();
    }
    if (this.#jobs.length > 0) return null;
    const connection = this.#isReady(this.#current) ? this.#current : this.#choose();
    const request = connection?.head;
    if (connection === null || request === undefined) {
      const seen = this.#activity;
      this.#hooks.onIdle();
      return seen;
    }
    this.#current = connection;
    this.#epoch++;
    this.#hooks.onTarget(connection, request);
    this.#lastRun = request.tracedCommand ?? null;
    if (this.#lastRun !== null) this.#polls.afterCommand(connection, this.#lastRun);
    return null;
  }

  async #untilQuiet(eachTurn: () => void): Promise<void> {
    const { settle } = this.#clock;
    if (settle !== null) {
      for (let before = -1, turns = 0; before !== this.#activity && turns < MAX_TURNS; turns++) {
        await settle();
        before = this.#activity;
        eachTurn();
      }
      return;
    }
    const { socketDelivery } = this.#handle.kit.clockController;
    let turnsWithoutTraffic = 0;
    for (let quiet = 0, turns = 0; quiet < QUIET_TURNS && turns < MAX_TURNS; turns++) {
      const before = this.#activity;
      const trafficBefore = this.#traffic;
      // socketDelivery.next() waits until loopback data is delivered, which is slow on some systems. Once the
      // traffic has ended there is nothing to deliver, so a plain turn of the event loop is enough.
      await (turnsWithoutTraffic < QUIET_TURNS ? socketDelivery.next() : nextLoopTurn());
      await this.#hooks.onTurn();
      eachTurn();
      quiet = before === this.#activity ? quiet + 1 : 0;
      turnsWithoutTraffic = trafficBefore === this.#traffic && !this.#isInJob ? turnsWithoutTraffic + 1 : 0;
    }
  }

  /** A counter that rises when a client acts, a command runs, a timer fires or a job is queued. */
  get #traffic(): number {
    return this.#activity - this.#busyTurns + this.#epoch;
  }

  /** Runs the commands that no fault can target, flushes replies and closes finished connections. */
  #passOthers(): void {
    for (const connection of this.#active) {
      while (this.#jobs.length === 0 && this.#isReady(connection)) {
        const request = connection.head as InterceptedRequest;
        if (request.tracedCommand !== undefined || this.#recorder.isTarget(connection, request)) break;
        this.#hooks.onOther(connection, request);
      }
      if (this.#jobs.length > 0) return;
      if (!this.#isReady(connection)) connection.flush();
      connection.passUnpairedInput();
      this.hasUnseenCommands ||= connection.hidesCommands;
      if (connection.isOver) {
        this.connections.delete(connection);
        this.#recorder.onClosed(connection, connection.close(), this.#clock.nowMs());
      }
      if (connection.head === undefined) this.#active.delete(connection);
    }
  }

  #isReady(connection: InterceptedConnection | null): boolean {
    return (
      connection?.head !== undefined && !this.held.has(connection) && !this.#polls.throttled.has(connection)
    );
  }

  get #ready(): InterceptedConnection[] {
    return [...this.#active].filter((connection) => this.#isReady(connection));
  }

  /**
   * Picks the connection to serve next. In a serial run the newest command goes first: it continues the work
   * of the client that just got a reply.
   */
  #choose(): InterceptedConnection | null {
    const ready = this.#ready.map((connection) => ({
      connection,
      request: connection.head as InterceptedRequest,
    }));
    const epochs = ready.map(({ request }) => request.epoch);
    const oldest = Math.min(...epochs);
    const wanted = this.#isSerial && this.#epoch - oldest < MAX_OVERTAKERS ? Math.max(...epochs) : oldest;
    this.leftArrivalOrder ||= wanted > oldest;
    const tied = ready.filter(({ request }) => request.epoch === wanted);
    return (
      tied[tied.length > 1 ? this.#breakTie(tied.map(({ request }) => request.facts)) : 0]?.connection ?? null
    );
  }

  /**
   * Picks one of the commands that arrived together, in the order of the recorded run. Their arrival order is
   * not stable, because it depends on which connections a client happens to have open.
   */
  #breakTie(tied: readonly CommandFacts[]): number {
    // Label each command with short hashes of its name, key prefix, key and arguments, in that order. If the
    // key or the arguments are random, the start of the label still matches the label in the recorded run.
    const marks = tied.map(({ signatures, fingerprint }) =>
      [...signatures.toReversed(), fingerprint].map((hash) => hash.slice(-2)).join(''),
    );
    const planned = this.#plannedOrder[this.order.length] ?? '';
    const scores = marks.map(
      (mark) => [2, 4, 6, 8].filter((length) => planned.startsWith(mark.slice(0, length))).length,
    );
    const best = Math.max(...scores);
    const index = scores.indexOf(best);
    if (planned === '' ? new Set(marks).size < marks.length : scores.lastIndexOf(best) !== index)
      this.isAmbiguous = true;
    if (this.order.length < LONGEST_ORDER) this.order.push(marks[index] as string);
    return index;
  }
}
