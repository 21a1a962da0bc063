/** Carries out the faults of one schedule, each when its command arrives. */

import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { ReplyFrame } from '../../server/resp/reply-decoder.js';
import type { UndoneEffect } from '../experiment.js';
import { FAULTS } from '../faults.js';
import {
  commandIdText,
  type FailoverStage,
  failoverStageOf,
  MAX_OVERTAKING_COMMANDS,
  type MigrationStage,
  needsNewMaster,
  type PlannedFault,
  type RestartStage,
} from '../schedule.js';
import type { CommandFacts, TracedCommand, TriggeredFault } from '../trace.js';
import { AppCrashFault } from './app-crash.js';
import type { CommandScheduler } from './command-scheduler.js';
import { EffectUndoer } from './effect-undoer.js';
import type { FaultActions } from './fault-actions.js';
import { holdCommand } from './held-command.js';
import type { InterceptedConnection, InterceptedRequest } from './intercepted-connection.js';
import { type LastingFault, LastingFaults } from './lasting-faults.js';
import { scheduleMasterCrash } from './lost-write.js';
import { fillMemory, freezeNode, restartEmpty, rollingRestart } from './node-faults.js';
import type { TraceRecorder } from './recorder.js';
import { killSentinel, startManualFailover } from './sentinel-faults.js';
import { SlowTaskFaults } from './slow-tasks.js';
import { startReplicationLag } from './stale-read.js';
import {
  delayReply,
  type FaultTools,
  killNodeForRun,
  silenceConnection,
  startOutage,
} from './timed-faults.js';

/** How many redirects a migration lasts at most, so that it ends even if the client does not follow ASK. */
const MAX_ASKS = 3;

interface Hit extends TriggeredFault {
  readonly connection: InterceptedConnection;
}

export class FaultInjector {
  readonly appCrash: AppCrashFault;
  readonly slowTasks: SlowTaskFaults;
  readonly undoer: EffectUndoer;
  /** Why a fault could not be carried out completely, or null. */
  gap: string | null = null;
  /** How many `reorder` faults have delayed a command that no conflicting command has overtaken. */
  unmetHolds = 0;
  /** Called before the client gets the reply to a command that faults can target. */
  onReply: ((connection: InterceptedConnection, tracedCommand: TracedCommand) => void) | undefined;
  readonly #planned: readonly PlannedFault[];
  /**
   * For each command, its faults that have not started yet. A delayed command can have another when it is
   * released.
   */
  readonly #pending = new WeakMap<TracedCommand, Hit[]>();
  readonly #hits: TriggeredFault[] = [];
  readonly #tools: FaultTools;
  readonly #actions: FaultActions;
  readonly #recorder: TraceRecorder;
  readonly #scheduler: CommandScheduler;
  readonly #active: LastingFaults;
  readonly #atReply = new Map<TracedCommand, () => void>();
  /**
   * The `lost-request` faults that target a command inside MULTI, with the number of commands left until it.
   */
  readonly #atQueued = new Map<InterceptedConnection, { readonly hit: Hit; left: number }>();
  /** Functions that tell whether the clients that a fault has disconnected are back. */
  readonly #reconnections: (() => boolean)[] = [];

  constructor(
    faults: readonly PlannedFault[],
    removals: readonly UndoneEffect[],
    tools: Omit<FaultTools, 'active'>,
  ) {
    this.#planned = faults;
    this.#actions = tools.actions;
    this.#recorder = tools.recorder;
    this.#scheduler = tools.scheduler;
    this.#active = new LastingFaults(tools.scheduler);
    this.#tools = { ...tools, active: this.#active };
    this.appCrash = new AppCrashFault(this.#tools);
    this.slowTasks = new SlowTaskFaults(this.#tools, faults, (hit) => this.#trigger(hit));
    this.undoer = new EffectUndoer(removals, this.#tools, () => this.slowTasks.waiting > 0);
  }

  /**
   * The faults that have triggered, without their connections, which would keep the nodes of a finished run
   * in memory.
   */
  get triggered(): TriggeredFault[] {
    return this.#hits.map(({ connection: _, ...hit }: TriggeredFault & Partial<Hit>) => hit);
  }

  /**
   * Enables the faults, also for connections that are already blocked or subscribed.
   * @returns undefined if there is nothing to wait for.
   */
  open(): Promise<unknown> | undefined {
    const jobs: (() => unknown)[] = [];
    this.#recorder.keys.start();
    // Add the new master up front, so that no command has to wait while it joins.
    if (this.#planned.some(needsNewMaster)) jobs.push(() => this.#actions.newMaster());
    for (const connection of this.#scheduler.connections) {
      for (const hit of this.#hitsOf(connection, this.#recorder.adopt(connection)))
        jobs.push(() => this.#start(hit));
    }
    if (jobs.length === 0) return undefined;
    return Promise.all(jobs.map((job) => this.#scheduler.exclusively(job)));
  }

  /**
   * Starts the next fault of a command, or runs the command. It is called again for the same command after
   * each fault has started, and after each delay.
   */
  onTarget(connection: InterceptedConnection, request: InterceptedRequest): void {
    if (request.tracedCommand === undefined && !this.appCrash.isRefusing) {
      const tracedCommand = this.#recorder.identify(connection, request);
      this.#pending.set(tracedCommand, this.#hitsOf(connection, tracedCommand));
      this.#active.endWhere((fault) => fault.endsBefore?.(tracedCommand));
      const isDelayed = this.#active.endWhere((fault) => fault.delays?.(tracedCommand));
      if (this.#intervenes(connection, tracedCommand) || isDelayed) return;
    } else if (request.tracedCommand !== undefined && this.#intervenes(connection, request.tracedCommand))
      return;
    if (request.tracedCommand === undefined || !this.undoer.holds(connection, request.tracedCommand))
      this.send(connection);
  }

  onPush(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): void {
    const tracedCommand = this.#recorder.push(connection, facts, frame);
    if (tracedCommand === null) return;
    // The faults need not be awaited: only faults on replies can hit a push message, and they start
    // synchronously.
    for (const hit of this.#hitsOf(connection, tracedCommand)) void this.#start(hit);
    this.#atReply.get(tracedCommand)?.();
    if (connection.silenced !== null && this.undoer.delivers(tracedCommand)) connection.deliver(frame);
    else if (connection.isMuted) tracedCommand.lost = 'reply';
  }

  send(connection: InterceptedConnection): void {
    if (this.appCrash.isRefusing && connection.head?.facts.role !== 'housekeeping') {
      this.appCrash.refuse(connection);
      return;
    }
    if (this.#losesQueued(connection)) return;
    const onStart = (tracedCommand: TracedCommand): void => this.undoer.beforeRun(connection, tracedCommand);
    this.#recorder.send(connection, onStart, (tracedCommand) => {
      this.#atReply.get(tracedCommand)?.();
      this.undoer.onReply(connection, tracedCommand);
      if (tracedCommand.id !== null) this.onReply?.(connection, tracedCommand);
      if (tracedCommand.role !== 'housekeeping')
        this.#active.endWhere((fault) => fault.endsAfter?.(tracedCommand));
    });
  }

  onIdle(): void {
    this.#active.endWhere((fault) => fault.endsWhenIdle?.());
  }

  /** Resolves when the faults with a duration have ended, even if the action has given up earlier. */
  untilOver(): Promise<void> {
    return this.#scheduler.until(() => !this.#active.isAwaited);
  }

  /** Ends all active faults. Call it inside `CommandScheduler.exclusively()`. */
  async heal(): Promise<void> {
    this.#atReply.clear();
    this.#atQueued.clear();
    await this.#active.endNow('all');
  }

  /**
   * Waits for disconnected clients to return, so that assertions do not find a client in its backoff, or a
   * subscriber that has not subscribed again yet.
   */
  async untilReconnected(): Promise<void> {
    const conditions = this.#reconnections.splice(0);
    if (conditions.length === 0) return;
    await this.#scheduler.until(() => conditions.every((holds) => holds()), this.#tools.clock.reconnectMs);
    await this.#scheduler.settle();
  }

  #losesQueued(connection: InterceptedConnection): boolean {
    const waiting = this.#atQueued.get(connection);
    if (waiting === undefined || connection.head?.facts.role !== 'queued' || --waiting.left > 0) return false;
    this.#trigger(waiting.hit);
    this.#scheduler.disconnect(connection);
    return true;
  }

  #hitsOf(connection: InterceptedConnection, tracedCommand: TracedCommand | null): Hit[] {
    if (tracedCommand?.id == null) return [];
    const id = commandIdText(tracedCommand.id);
    return this.#planned
      .filter(({ at }) => commandIdText(at) === id)
      .map((fault) => ({ fault, tracedCommand, connection, overtakers: [] }));
  }

  /** Holds the command back, or starts its next fault. @returns false if it can run now. */
  #intervenes(connection: InterceptedConnection, tracedCommand: TracedCommand): boolean {
    if (this.appCrash.isRefusing || this.#recorder.phase !== 'during') return false;
    if (this.#active.holds(connection, tracedCommand)) return true;
    const hit = this.#pending.get(tracedCommand)?.shift();
    if (hit !== undefined) void this.#scheduler.exclusively(() => this.#start(hit));
    return hit !== undefined;
  }

  #expectReconnection({ fault, tracedCommand, connection }: Hit): void {
    const { connections } = this.#scheduler;
    const { kind } = fault;
    const toData = (): InterceptedConnection[] =>
      [...connections].filter(({ node, silenced }) => !this.#actions.isSentinel(node) && silenced === null);
    const subscribers = (): number => toData().filter(({ subscription }) => subscription !== null).length;
    const workers = (): number => toData().filter(({ blocked }) => blocked !== null).length;
    const [open, subscribed, blocked] = [toData().length, subscribers(), workers()];
    const closesNode = kind === 'node-down' || kind === 'node-frozen';
    const closesAll =
      (FAULTS[kind].isOutage && !closesNode) ||
      kind === 'empty-restart' ||
      this.#failoverStageOf(fault) !== undefined;
    const crashesSubscriber =
      (kind === 'crash' || kind === 'lost-write') &&
      toData().some(({ node, subscription }) => node === connection.node && subscription !== null);
    if (subscribed > 0 && (tracedCommand.isPassive || closesAll || closesNode || crashesSubscriber))
      this.#reconnections.push(() => subscribers() >= subscribed);
    if (!closesAll) return;
    this.#reconnections.push(() => toData().length > 0);
    if (blocked > 0) this.#reconnections.push(() => workers() >= blocked || toData().length >= open);
  }

  #failoverStageOf(fault: PlannedFault): FailoverStage | undefined {
    if (fault.kind !== 'failover') return undefined;
    return failoverStageOf(fault) ?? this.#actions.topology.failoverStages[0];
  }

  #start(hit: Hit): Promise<void> | void {
    const { fault, tracedCommand, connection } = hit;
    const { node } = connection;
    this.#expectReconnection(hit);
    this.undoer.rememberState();
    switch (fault.kind) {
      case 'lost-request':
        if (fault.nthQueued !== undefined) {
          this.#atQueued.set(connection, { hit, left: fault.nthQueued });
          return;
        }
        this.#trigger(hit);
        if (tracedCommand.isPassive) tracedCommand.lost = 'request';
        return this.#scheduler.disconnect(connection);
      case 'cut-reply':
        return this.#loseReply(hit, () => this.#scheduler.disconnect(connection));
      case 'late-reply':
        this.#atReply.set(tracedCommand, () => {
          this.#trigger(hit);
          delayReply(this.#tools, connection, tracedCommand);
        });
        return;
      case 'silent-connection': {
        const start = (): void => {
          this.#trigger(hit);
          silenceConnection(this.#tools, connection);
        };
        if (fault.stage !== 'after') return start();
        this.#atReply.set(tracedCommand, start);
        return;
      }
      case 'outage':
      case 'false-recovery': {
        const how = fault.kind === 'outage' ? 'refused' : 'closed';
        return this.#takeAway(hit, () =>
          startOutage(this.#tools, connection, how, (one) => this.undoer.spares(one)),
        );
      }
      case 'rolling-restart':
        return this.#takeAway(hit, () =>
          rollingRestart(this.#tools, connection, fault.stage as RestartStage | undefined),
        );
      case 'node-frozen':
        return this.#active
          .endNow('on-nodes')
          .then(() => freezeNode(this.#tools, connection))
          .then(() => this.#trigger(hit));
      case 'empty-restart': {
        const restart = (): Promise<void> =>
          this.#takeAway(hit, () =>
            this.#change(node, () => restartEmpty(this.#tools, node, this.undoer.removes('lost-data'))),
          );
        if (fault.stage !== 'after') return restart();
        this.#atReply.set(tracedCommand, () => void this.#scheduler.exclusively(restart));
        return;
      }
      case 'out-of-memory':
        return this.#disrupt(hit, () => fillMemory(this.#tools, node, hit));
      case 'key-expiry':
        return this.#expireKey(hit);
      case 'slow-task':
        this.#atReply.set(tracedCommand, () =>
          this.slowTasks.delayContinuation(connection, hit, () => {
            this.gap ??= 'slow-task cannot delay a client without native promises';
          }),
        );
        return;
      case 'app-crash':
        return this.#crashApplication(hit);
      case 'node-down':
        return this.#takeAway(hit, () => killNodeForRun(this.#tools, connection));
      case 'lost-reply':
        return this.#loseReply(hit, () => this.#scheduler.disconnect(connection));
      case 'crash':
        return this.#loseReply(hit, () => this.#crash(node, 'before it replies'));
      case 'lost-write':
        return this.#loseWrite(hit);
      case 'stale-read':
        this.#trigger(hit);
        return startReplicationLag(this.#tools, node, hit);
      case 'reorder':
        return this.#reorder(hit);
      case 'sentinel-down':
        if (tracedCommand.isPassive) tracedCommand.lost = 'request';
        return killSentinel(this.#tools, connection).then(() => this.#trigger(hit));
      case 'failover': {
        const reached = this.#failoverStageOf(fault);
        if (reached !== undefined) return this.#failOverManually(hit, reached);
        return this.#disrupt(hit, () => this.#actions.failover(node));
      }
      case 'script-flush':
        return this.#disrupt(hit, () => this.#actions.flushScripts(node));
      case 'migration':
        return this.#disrupt(hit, () => this.#migrate(hit));
      case 'cluster-down':
        return this.#disrupt(hit, () => this.#partition(hit));
      case 'stall':
        return this.#disrupt(hit, async () => {
          const note = await this.#actions.stall(tracedCommand.name);
          holdCommand(this.#tools, connection, hit);
          return note;
        });
    }
  }

  /**
   * Records that a fault has triggered. A `reorder` triggers only once its command is overtaken, but is
   * listed before the faults that have started meanwhile.
   */
  #trigger(hit: TriggeredFault): void {
    const later = hit.fault.kind === 'reorder' ? this.#planned.slice(this.#planned.indexOf(hit.fault)) : [];
    const index = this.#hits.findIndex(({ fault }) => later.includes(fault));
    this.#hits.splice(index < 0 ? this.#hits.length : index, 0, hit);
  }

  async #crashApplication(hit: Hit): Promise<void> {
    const { fault, tracedCommand, connection } = hit;
    if (fault.stage === 'after') {
      this.#atReply.set(tracedCommand, () => {
        this.#trigger(hit);
        this.appCrash.startAtReply(connection);
      });
      return;
    }
    this.#trigger(hit);
    await this.appCrash.start(connection);
    this.#recorder.lose(connection, connection.head as InterceptedRequest);
  }

  async #disrupt(hit: Hit, change: () => Promise<string>): Promise<void> {
    await this.#change(hit.connection.node, change);
    this.#trigger(hit);
  }

  async #takeAway(hit: Hit, start: () => unknown): Promise<void> {
    await this.#active.endNow('on-nodes');
    const { node, unsent } = hit.connection;
    await start();
    // If the node died in the middle of a pipeline, mark the replies that it had not sent yet as lost.
    if (!node.isRunning || hit.fault.kind === 'empty-restart')
      for (const tracedCommand of unsent) Object.assign(tracedCommand, { lost: 'reply', isUnsent: true });
    if (hit.tracedCommand.isPassive) hit.tracedCommand.lost = 'request';
    this.#trigger(hit);
  }

  async #failOverManually(hit: Hit, reached: FailoverStage): Promise<void> {
    await this.#active.endNow('on-nodes');
    const start = (): Promise<void> => startManualFailover(this.#tools, reached);
    if (this.undoer.removes('old-primary')) this.#active.add({ affectsNodes: true, end: start });
    else await start();
    this.#trigger(hit);
  }

  /**
   * Changes the nodes and adds a note to the trace.
   * @param change makes the change and returns a sentence about it.
   */
  async #change(node: TestNode, change: () => Promise<string>): Promise<void> {
    await this.#active.endNow('on-nodes');
    const expired = this.#actions.watchExpiry();
    this.#recorder.note(node, `${await change()}${expired()}`);
  }

  #crash(node: TestNode, when: string, afterPromotion?: () => void): Promise<void> {
    return this.#change(node, () => this.#actions.crash(node, when, afterPromotion));
  }

  #loseReply(hit: Hit, then: () => unknown): void {
    const { connection, tracedCommand } = hit;
    this.#atReply.set(tracedCommand, () => {
      if (this.undoer.delivers(tracedCommand)) connection.isMuted = false;
      else if (hit.fault.kind === 'cut-reply') connection.cutOutput();
      else connection.isMuted = true;
      this.#trigger(hit);
      void this.#scheduler.exclusively(() => {
        // Run the rest of the pipeline first: a server runs everything that it has read before it writes any
        // reply.
        while (connection.head !== undefined) this.send(connection);
        return then();
      });
    });
  }

  async #loseWrite(hit: Hit): Promise<void> {
    const { connection, tracedCommand } = hit;
    await this.#active.endNow('on-nodes');
    const resume = this.undoer.removes('lost-write')
      ? () => undefined
      : this.#actions.pauseReplication(connection.node);
    const paused: LastingFault = {
      affectsNodes: true,
      endsAfter: (other) => other === tracedCommand,
      end: resume,
    };
    this.#active.add(paused);
    this.#atReply.set(tracedCommand, () => {
      if (!tracedCommand.wrote || !this.#active.forget(paused)) return;
      this.#trigger(hit);
      const { node } = connection;
      if (hit.fault.stage !== 'later') {
        void this.#scheduler.exclusively(() => this.#crash(node, 'before that write is replicated', resume));
        return;
      }
      this.#recorder.note(node, `from that write on, nothing reaches the replicas of ${tracedCommand.node}`);
      scheduleMasterCrash(this.#tools, node, hit, () =>
        this.#crash(node, 'before its replicas catch up', resume),
      );
    });
  }

  #reorder(hit: Hit): void {
    this.unmetHolds++;
    holdCommand(this.#tools, hit.connection, hit, {
      onOvertaken: () => {
        this.unmetHolds--;
        this.#trigger(hit);
      },
      onCutShort: () => {
        this.gap ??= `more than ${MAX_OVERTAKING_COMMANDS} commands passed one that was held back`;
      },
    });
  }

  #expireKey(hit: Hit): void {
    const { fault, tracedCommand } = hit;
    const { keys } = this.#recorder;
    const onExpired = (count: number): void => {
      hit.expired = count;
      this.#trigger(hit);
    };
    if (!fault.movesDate) {
      keys.plannedExpiry = { tracedCommand, fault, onExpired };
      return;
    }
    const deadlineMs = keys.nthDeadlineMs(fault.earliest ?? 1);
    if (deadlineMs === undefined) return;
    this.#recorder.noteAt(tracedCommand, this.#actions.moveDatePast(deadlineMs));
    this.#tools.clock.followDate();
    this.#trigger(hit);
  }

  async #migrate({ fault, tracedCommand, connection }: Hit): Promise<string> {
    const { note, finish } = await this.#actions.migrate(
      tracedCommand,
      (fault.stage ?? 'moved') as MigrationStage,
    );
    if (finish === null) return note;
    let asks = 0;
    let isOver = false;
    this.#active.add({
      affectsNodes: true,
      endsAfter: ({ slot, errorCode, name, role, isPipelined }) => {
        if (slot !== tracedCommand.slot) return false;
        const isServed = errorCode === null && name !== 'MULTI' && role !== 'queued';
        isOver ||= isServed || errorCode === 'TRYAGAIN' || (!isPipelined && ++asks > MAX_ASKS);
        return isOver && !isPipelined;
      },
      endsWhenIdle: () => isOver,
      end: async () => this.#recorder.note(connection.node, await finish()),
    });
    return note;
  }

  async #partition({ connection }: Hit): Promise<string> {
    const { note, finish } = await this.#actions.partition(connection.node);
    this.#active.add({
      affectsNodes: true,
      endsAfter: ({ isPipelined }) => !isPipelined,
      endsWhenIdle: () => true,
      end: () => this.#change(connection.node, finish),
    });
    return note;
  }
}
