/** Carries out the faults of one schedule, each when its command arrives. */
import type { ReplyFrame } from '../../../server/resp/reply-decoder.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Removal } from '../experiment.js';
import { FAULTS } from '../faults.js';
import {
  ALL_COMMANDS,
  type FailoverStage,
  failoverStageOf,
  idText,
  type MigrationStage,
  needsNewMaster,
  type PlannedFault,
  type RestartStage,
} from '../schedule.js';
import type { CommandFacts, Exchange, TriggeredFault } from '../trace.js';
import { type ActiveFault, ActiveFaults } from './active-faults.js';
import { AppCrash } from './app-crash.js';
import type { Dispatcher } from './dispatcher.js';
import { holdCommand } from './held-command.js';
import type { InterceptedConnection, Request } from './intercepted-connection.js';
import { crashLater } from './lost-write.js';
import { fillMemory, freeze, restartEmpty, restartInTurn } from './node-faults.js';
import type { Recorder } from './recorder.js';
import { Remover } from './remover.js';
import { killSentinel, startManualFailover } from './sentinel-faults.js';
import { SlowTasks } from './slow-tasks.js';
import type { Stage } from './stage.js';
import { startLag } from './stale-read.js';
import { delayReply, type FaultTools, silence, startOutage, takeDown } from './timed-faults.js';

/** How many redirects a migration lasts at most, so that it ends even if the client does not follow ASK. */
const MAX_ASKS = 3;

interface Hit extends TriggeredFault {
  readonly connection: InterceptedConnection;
}

export class Injector {
  readonly appCrash: AppCrash;
  readonly slowTasks: SlowTasks;
  readonly remover: Remover;
  /** Why a fault could not be carried out completely, or null. */
  gap: string | null = null;
  /** How many `reorder` faults have delayed a command that no conflicting command has overtaken. */
  unmetHolds = 0;
  /** Called before the client gets the reply to a command that faults can target. */
  onReply: ((connection: InterceptedConnection, exchange: Exchange) => void) | undefined;
  readonly #planned: readonly PlannedFault[];
  /**
   * For each command, its faults that have not started yet. A delayed command can have another when it is
   * released.
   */
  readonly #pending = new WeakMap<Exchange, Hit[]>();
  readonly #hits: TriggeredFault[] = [];
  readonly #tools: FaultTools;
  readonly #stage: Stage;
  readonly #recorder: Recorder;
  readonly #dispatcher: Dispatcher;
  readonly #active: ActiveFaults;
  readonly #atReply = new Map<Exchange, () => void>();
  /**
   * The `lost-request` faults that target a command inside MULTI, with the number of commands left until it.
   */
  readonly #atQueued = new Map<InterceptedConnection, { readonly hit: Hit; left: number }>();
  /** Functions that tell whether the clients that a fault has disconnected are back. */
  readonly #reconnections: (() => boolean)[] = [];

  constructor(
    faults: readonly PlannedFault[],
    removals: readonly Removal[],
    tools: Omit<FaultTools, 'active'>,
  ) {
    this.#planned = faults;
    this.#stage = tools.stage;
    this.#recorder = tools.recorder;
    this.#dispatcher = tools.dispatcher;
    this.#active = new ActiveFaults(tools.dispatcher);
    this.#tools = { ...tools, active: this.#active };
    this.appCrash = new AppCrash(this.#tools);
    this.slowTasks = new SlowTasks(this.#tools, faults, (hit) => this.#trigger(hit));
    this.remover = new Remover(removals, this.#tools, () => this.slowTasks.waiting > 0);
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
    if (this.#planned.some(needsNewMaster)) jobs.push(() => this.#stage.newMaster());
    for (const connection of this.#dispatcher.connections) {
      for (const hit of this.#hitsOf(connection, this.#recorder.adopt(connection)))
        jobs.push(() => this.#start(hit));
    }
    if (jobs.length === 0) return undefined;
    return Promise.all(jobs.map((job) => this.#dispatcher.exclusively(job)));
  }

  /**
   * Starts the next fault of a command, or runs the command. It is called again for the same command after
   * each fault has started, and after each delay.
   */
  onTarget(connection: InterceptedConnection, request: Request): void {
    if (request.exchange === undefined && !this.appCrash.isRefusing) {
      const exchange = this.#recorder.identify(connection, request);
      this.#pending.set(exchange, this.#hitsOf(connection, exchange));
      this.#active.endWhere((fault) => fault.endsBefore?.(exchange));
      const isDelayed = this.#active.endWhere((fault) => fault.delays?.(exchange));
      if (this.#intervenes(connection, exchange) || isDelayed) return;
    } else if (request.exchange !== undefined && this.#intervenes(connection, request.exchange)) return;
    if (request.exchange === undefined || !this.remover.holds(connection, request.exchange))
      this.send(connection);
  }

  onPush(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): void {
    const exchange = this.#recorder.push(connection, facts, frame);
    if (exchange === null) return;
    // The faults need not be awaited: only faults on replies can hit a push message, and they start
    // synchronously.
    for (const hit of this.#hitsOf(connection, exchange)) void this.#start(hit);
    this.#atReply.get(exchange)?.();
    if (connection.silenced !== null && this.remover.delivers(exchange)) connection.deliver(frame);
    else if (connection.isMuted) exchange.lost = 'reply';
  }

  send(connection: InterceptedConnection): void {
    if (this.appCrash.isRefusing && connection.head?.facts.role !== 'housekeeping') {
      this.appCrash.refuse(connection);
      return;
    }
    if (this.#losesQueued(connection)) return;
    const onStart = (exchange: Exchange): void => this.remover.beforeRun(connection, exchange);
    this.#recorder.send(connection, onStart, (exchange) => {
      this.#atReply.get(exchange)?.();
      this.remover.onReply(connection, exchange);
      if (exchange.id !== null) this.onReply?.(connection, exchange);
      if (exchange.role !== 'housekeeping') this.#active.endWhere((fault) => fault.endsAfter?.(exchange));
    });
  }

  onIdle(): void {
    this.#active.endWhere((fault) => fault.endsWhenIdle?.());
  }

  /** Resolves when the faults with a duration have ended, even if the action has given up earlier. */
  untilOver(): Promise<void> {
    return this.#dispatcher.until(() => !this.#active.isAwaited);
  }

  /** Ends all active faults. Call it inside `Dispatcher.exclusively()`. */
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
    await this.#dispatcher.until(() => conditions.every((holds) => holds()), this.#tools.clock.reconnectMs);
    await this.#dispatcher.settle();
  }

  #losesQueued(connection: InterceptedConnection): boolean {
    const waiting = this.#atQueued.get(connection);
    if (waiting === undefined || connection.head?.facts.role !== 'queued' || --waiting.left > 0) return false;
    this.#trigger(waiting.hit);
    this.#dispatcher.disconnect(connection);
    return true;
  }

  #hitsOf(connection: InterceptedConnection, exchange: Exchange | null): Hit[] {
    if (exchange?.id == null) return [];
    const id = idText(exchange.id);
    return this.#planned
      .filter(({ at }) => idText(at) === id)
      .map((fault) => ({ fault, exchange, connection, overtakers: [] }));
  }

  /** Holds the command back, or starts its next fault. @returns false if it can run now. */
  #intervenes(connection: InterceptedConnection, exchange: Exchange): boolean {
    if (this.appCrash.isRefusing || this.#recorder.phase !== 'during') return false;
    if (this.#active.holds(connection, exchange)) return true;
    const hit = this.#pending.get(exchange)?.shift();
    if (hit !== undefined) void this.#dispatcher.exclusively(() => this.#start(hit));
    return hit !== undefined;
  }

  #expectReconnection({ fault, exchange, connection }: Hit): void {
    const { connections } = this.#dispatcher;
    const { kind } = fault;
    const toData = (): InterceptedConnection[] =>
      [...connections].filter(({ node, silenced }) => !this.#stage.isSentinel(node) && silenced === null);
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
    if (subscribed > 0 && (exchange.isPassive || closesAll || closesNode || crashesSubscriber))
      this.#reconnections.push(() => subscribers() >= subscribed);
    if (!closesAll) return;
    this.#reconnections.push(() => toData().length > 0);
    if (blocked > 0) this.#reconnections.push(() => workers() >= blocked || toData().length >= open);
  }

  #failoverStageOf(fault: PlannedFault): FailoverStage | undefined {
    if (fault.kind !== 'failover') return undefined;
    return failoverStageOf(fault) ?? this.#stage.topology.failoverStages[0];
  }

  #start(hit: Hit): Promise<void> | void {
    const { fault, exchange, connection } = hit;
    const { node } = connection;
    this.#expectReconnection(hit);
    this.remover.rememberState();
    switch (fault.kind) {
      case 'lost-request':
        if (fault.nthQueued !== undefined) {
          this.#atQueued.set(connection, { hit, left: fault.nthQueued });
          return;
        }
        this.#trigger(hit);
        if (exchange.isPassive) exchange.lost = 'request';
        return this.#dispatcher.disconnect(connection);
      case 'cut-reply':
        return this.#loseReply(hit, () => this.#dispatcher.disconnect(connection));
      case 'late-reply':
        this.#atReply.set(exchange, () => {
          this.#trigger(hit);
          delayReply(this.#tools, connection, exchange);
        });
        return;
      case 'silent-connection': {
        const start = (): void => {
          this.#trigger(hit);
          silence(this.#tools, connection);
        };
        if (fault.stage !== 'after') return start();
        this.#atReply.set(exchange, start);
        return;
      }
      case 'outage':
      case 'false-recovery': {
        const how = fault.kind === 'outage' ? 'refused' : 'closed';
        return this.#takeAway(hit, () =>
          startOutage(this.#tools, connection, how, (one) => this.remover.spares(one)),
        );
      }
      case 'rolling-restart':
        return this.#takeAway(hit, () =>
          restartInTurn(this.#tools, connection, fault.stage as RestartStage | undefined),
        );
      case 'node-frozen':
        return this.#active
          .endNow('on-nodes')
          .then(() => freeze(this.#tools, connection))
          .then(() => this.#trigger(hit));
      case 'empty-restart': {
        const restart = (): Promise<void> =>
          this.#takeAway(hit, () =>
            this.#change(node, () => restartEmpty(this.#tools, node, this.remover.removes('lost-data'))),
          );
        if (fault.stage !== 'after') return restart();
        this.#atReply.set(exchange, () => void this.#dispatcher.exclusively(restart));
        return;
      }
      case 'out-of-memory':
        return this.#disrupt(hit, () => fillMemory(this.#tools, node, hit));
      case 'key-expiry':
        return this.#expireKey(hit);
      case 'slow-task':
        this.#atReply.set(exchange, () =>
          this.slowTasks.delayContinuation(connection, hit, () => {
            this.gap ??= 'slow-task cannot delay a client without native promises';
          }),
        );
        return;
      case 'app-crash':
        return this.#crashApplication(hit);
      case 'node-down':
        return this.#takeAway(hit, () => takeDown(this.#tools, connection));
      case 'lost-reply':
        return this.#loseReply(hit, () => this.#dispatcher.disconnect(connection));
      case 'crash':
        return this.#loseReply(hit, () => this.#crash(node, 'before it replies'));
      case 'lost-write':
        return this.#loseWrite(hit);
      case 'stale-read':
        this.#trigger(hit);
        return startLag(this.#tools, node, hit);
      case 'reorder':
        return this.#reorder(hit);
      case 'sentinel-down':
        if (exchange.isPassive) exchange.lost = 'request';
        return killSentinel(this.#tools, connection).then(() => this.#trigger(hit));
      case 'failover': {
        const reached = this.#failoverStageOf(fault);
        if (reached !== undefined) return this.#failOverManually(hit, reached);
        return this.#disrupt(hit, () => this.#stage.failover(node));
      }
      case 'script-flush':
        return this.#disrupt(hit, () => this.#stage.flushScripts(node));
      case 'migration':
        return this.#disrupt(hit, () => this.#migrate(hit));
      case 'cluster-down':
        return this.#disrupt(hit, () => this.#partition(hit));
      case 'stall':
        return this.#disrupt(hit, async () => {
          const note = await this.#stage.stall(exchange.name);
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
    const { fault, exchange, connection } = hit;
    if (fault.stage === 'after') {
      this.#atReply.set(exchange, () => {
        this.#trigger(hit);
        this.appCrash.startAtReply(connection);
      });
      return;
    }
    this.#trigger(hit);
    await this.appCrash.start(connection);
    this.#recorder.lose(connection, connection.head as Request);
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
      for (const exchange of unsent) Object.assign(exchange, { lost: 'reply', isUnsent: true });
    if (hit.exchange.isPassive) hit.exchange.lost = 'request';
    this.#trigger(hit);
  }

  async #failOverManually(hit: Hit, reached: FailoverStage): Promise<void> {
    await this.#active.endNow('on-nodes');
    const start = (): Promise<void> => startManualFailover(this.#tools, reached);
    if (this.remover.removes('old-primary')) this.#active.add({ affectsNodes: true, end: start });
    else await start();
    this.#trigger(hit);
  }

  /**
   * Changes the nodes and adds a note to the trace.
   * @param change makes the change and returns a sentence about it.
   */
  async #change(node: TestNode, change: () => Promise<string>): Promise<void> {
    await this.#active.endNow('on-nodes');
    const expired = this.#stage.watchExpiry();
    this.#recorder.note(node, `${await change()}${expired()}`);
  }

  #crash(node: TestNode, when: string, afterPromotion?: () => void): Promise<void> {
    return this.#change(node, () => this.#stage.crash(node, when, afterPromotion));
  }

  #loseReply(hit: Hit, then: () => unknown): void {
    const { connection, exchange } = hit;
    this.#atReply.set(exchange, () => {
      if (this.remover.delivers(exchange)) connection.isMuted = false;
      else if (hit.fault.kind === 'cut-reply') connection.cutOutput();
      else connection.isMuted = true;
      this.#trigger(hit);
      void this.#dispatcher.exclusively(() => {
        // Run the rest of the pipeline first: a server runs everything that it has read before it writes any
        // reply.
        while (connection.head !== undefined) this.send(connection);
        return then();
      });
    });
  }

  async #loseWrite(hit: Hit): Promise<void> {
    const { connection, exchange } = hit;
    await this.#active.endNow('on-nodes');
    const resume = this.remover.removes('lost-write')
      ? () => undefined
      : this.#stage.pauseReplication(connection.node);
    const paused: ActiveFault = { affectsNodes: true, endsAfter: (other) => other === exchange, end: resume };
    this.#active.add(paused);
    this.#atReply.set(exchange, () => {
      if (!exchange.wrote || !this.#active.forget(paused)) return;
      this.#trigger(hit);
      const { node } = connection;
      if (hit.fault.stage !== 'later') {
        void this.#dispatcher.exclusively(() => this.#crash(node, 'before that write is replicated', resume));
        return;
      }
      this.#recorder.note(node, `from that write on, nothing reaches the replicas of ${exchange.node}`);
      crashLater(this.#tools, node, hit, () => this.#crash(node, 'before its replicas catch up', resume));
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
        this.gap ??= `more than ${ALL_COMMANDS} commands passed one that was held back`;
      },
    });
  }

  #expireKey(hit: Hit): void {
    const { fault, exchange } = hit;
    const { keys } = this.#recorder;
    const onExpired = (count: number): void => {
      hit.expired = count;
      this.#trigger(hit);
    };
    if (!fault.movesDate) {
      keys.plannedExpiry = { exchange, fault, onExpired };
      return;
    }
    const deadlineMs = keys.nthDeadlineMs(fault.earliest ?? 1);
    if (deadlineMs === undefined) return;
    this.#recorder.noteAt(exchange, this.#stage.moveDatePast(deadlineMs));
    this.#tools.clock.followDate();
    this.#trigger(hit);
  }

  async #migrate({ fault, exchange, connection }: Hit): Promise<string> {
    const { note, finish } = await this.#stage.migrate(exchange, (fault.stage ?? 'moved') as MigrationStage);
    if (finish === null) return note;
    let asks = 0;
    let isOver = false;
    this.#active.add({
      affectsNodes: true,
      endsAfter: ({ slot, errorCode, name, role, isPipelined }) => {
        if (slot !== exchange.slot) return false;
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
    const { note, finish } = await this.#stage.partition(connection.node);
    this.#active.add({
      affectsNodes: true,
      endsAfter: ({ isPipelined }) => !isPipelined,
      endsWhenIdle: () => true,
      end: () => this.#change(connection.node, finish),
    });
    return note;
  }
}
