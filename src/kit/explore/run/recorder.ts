/** Writes the trace of a run, and gives commands the ids by which schedules refer to them. */
import { type ReplyFrame, startOf } from '../../../server/resp/reply-decoder.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { idText } from '../schedule.js';
import type { Secrets } from '../secrets.js';
import {
  BLOCKS,
  type CommandFacts,
  type ConnectionLife,
  type Exchange,
  isExchange,
  type Note,
  type Phase,
} from '../trace.js';
import { familyOf, hasNoScript, replyText, timerFacts, waitingFacts } from './command-facts.js';
import type { InterceptedConnection, Request } from './intercepted-connection.js';
import { KeyWatch } from './key-watch.js';
import type { Stage } from './stage.js';

/** Bounds the memory of a run that sends commands in an endless loop. */
export const MAX_ENTRIES = 100_000;
/**
 * How many commands are recorded before withFaults(), and how many after it. They only give context to a
 * report.
 */
const MAX_OUTSIDE = 200;

export class Recorder {
  readonly entries: (Exchange | Note)[] = [];
  readonly keys: KeyWatch;
  /** The commands whose replies a `late-reply` fault is still delaying. */
  readonly delayed = new Set<Exchange>();
  phase: Phase = 'before';
  /** How many commands and timers have ended. */
  step = 0;
  /** When a node or a fault last closed a connection, or an outage ended, on the clients' clock. */
  disruptedAtMs = 0;
  /** The last Sentinel that got a SENTINEL command. */
  lastAskedSentinel: TestNode | null = null;
  readonly #stage: Stage;
  readonly #secrets: Secrets;
  readonly #known: ReadonlySet<string> | null;
  readonly #lives: ConnectionLife[] = [];
  /**
   * The records of the open connections. A closed one is removed, because it would keep its sockets in
   * memory.
   */
  readonly #open = new Map<InterceptedConnection, ConnectionLife>();
  /** For each connection, the string by which a rerun finds its latest command (`Exchange.place`). */
  readonly #places = new WeakMap<InterceptedConnection, string>();
  readonly #counts = new Map<string, number>();
  readonly #room = { before: MAX_OUTSIDE, during: MAX_ENTRIES, after: MAX_OUTSIDE };

  constructor(stage: Stage, secrets: Secrets, known: readonly string[] | null) {
    this.#stage = stage;
    this.#secrets = secrets;
    this.keys = new KeyWatch(stage, secrets);
    this.#known = known === null ? null : new Set(known);
  }

  /** A snapshot of the records of all connections. */
  get connections(): ConnectionLife[] {
    for (const [connection, life] of this.#open) copyState(connection, life);
    return this.#lives.map((life) => ({ ...life }));
  }

  onOpened(connection: InterceptedConnection): void {
    if (this.#lives.length >= MAX_ENTRIES) return;
    const life: ConnectionLife = {
      number: connection.number,
      isOnSentinel: this.#stage.isSentinel(connection.node),
      isFromSetup: this.phase === 'before',
      openedAt: this.entries.length,
      closed: null,
      waitedIn: null,
      silence: null,
      selected: null,
    };
    this.#lives.push(life);
    this.#open.set(connection, life);
  }

  /**
   * Records that a connection has closed.
   * @param lost its commands that never ran.
   */
  onClosed(connection: InterceptedConnection, lost: readonly Request[], nowMs: number): void {
    const { closedBy, blocked, subscription } = connection;
    const noticedAt = this.entries.length;
    // Date the close before any fault descriptions (notes) at the end of the trace. The client may have
    // reconnected before those were added, and the close must precede that reconnect.
    const at = this.entries.findLastIndex((entry) => !('note' in entry)) + 1;
    for (const request of lost) this.lose(connection, request);
    const life = this.#open.get(connection);
    if (life === undefined) return;
    this.#open.delete(connection);
    copyState(connection, life);
    if (closedBy === 'node') this.disruptedAtMs = nowMs;
    life.closed = { at, noticedAt, by: closedBy ?? 'node' };
    const waiting = [blocked, lost[0]].find((request) => BLOCKS.test(request?.facts.name ?? ''));
    life.waitedIn = (waiting ?? subscription)?.exchange ?? null;
  }

  #signatureOf({ signatures }: CommandFacts): string {
    return (
      signatures.find((signature) => this.#known?.has(signature) ?? true) ?? (signatures.at(-1) as string)
    );
  }

  /**
   * Whether a fault can target the command. Clients retry at random nodes, so a command that is only going to
   * be redirected is not counted.
   */
  isTarget(connection: InterceptedConnection, { facts, isAsking }: Request): boolean {
    if (this.phase !== 'during' || facts.role === 'queued') return false;
    if (facts.role === 'housekeeping') return connection.isReconnecting && facts.slot === null;
    return (
      isAsking ||
      this.#stage.serves(connection.node, facts.slot, connection.readsFromReplica && !facts.mayWrite)
    );
  }

  identify(connection: InterceptedConnection, request: Request): Exchange {
    return this.#identify(this.#exchangeOf(connection, request));
  }

  /** Lets faults target the blocking command or subscription that the connection sent before withFaults(). */
  adopt(connection: InterceptedConnection): Exchange | null {
    const blocked = connection.blocked?.exchange;
    const subscription = connection.subscription?.exchange;
    const exchange =
      blocked ??
      (subscription && { ...subscription, id: null, reply: null, endStep: Number.POSITIVE_INFINITY });
    if (exchange === undefined || exchange.id !== null || exchange.role !== 'command') return null;
    const index = this.entries.indexOf(exchange);
    if (index >= 0) this.entries.splice(index, 1);
    for (const life of index < 0 ? [] : this.#lives)
      if (life.openedAt > index) Object.assign(life, { openedAt: life.openedAt - 1 });
    Object.assign(exchange, waitingFacts(exchange), {
      phase: 'during',
      isPassive: true,
      isAnsweredDuringFaults: false,
      follows: null,
    });
    this.#add(exchange);
    return this.#identify(exchange);
  }

  /**
   * Records a Pub/Sub message or an invalidation.
   * @returns null outside of withFaults().
   */
  push(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): Exchange | null {
    if (this.phase !== 'during' || this.#room.during <= 0) return null;
    const request = { facts, bytes: [], isAsking: false, epoch: 0, follows: null, atMs: 0, step: this.step };
    return this.#addEnded(this.#exchangeOf(connection, request), replyText(frame, this.#secrets));
  }

  /**
   * Records that a timer of the application fires.
   * @param step the value of `step` when the timer was set.
   * @returns null outside of withFaults().
   */
  timer(delayMs: number, site: string, atMs: number, step: number): Exchange | null {
    if (this.phase !== 'during' || this.#room.during <= 0) return null;
    const request = {
      facts: timerFacts(delayMs, site),
      bytes: [],
      isAsking: false,
      epoch: 0,
      follows: null,
      atMs,
      step,
    };
    return this.#addEnded(
      this.#exchangeOf({ number: 0, node: this.#stage.handle.nodes[0] as TestNode }, request),
      '',
    );
  }

  #addEnded(exchange: Exchange, reply: string): Exchange {
    Object.assign(exchange, { reply, isAnsweredDuringFaults: true, endStep: ++this.step });
    this.#add(exchange);
    return this.#identify(exchange);
  }

  #identify(exchange: Exchange): Exchange {
    const signature = this.#signatureOf(exchange);
    const nth = (this.#counts.get(signature) ?? 0) + 1;
    this.#counts.set(signature, nth);
    exchange.id = { name: familyOf(exchange.name).replace(/\W|^$/g, '_'), signature, nth };
    exchange.place = idText(exchange.id);
    return exchange;
  }

  /** Runs and records the next command of a connection. `onReply` may set `isMuted` to drop the reply. */
  send(
    connection: InterceptedConnection,
    onStart: (exchange: Exchange) => void,
    onReply: (exchange: Exchange) => void,
  ): void {
    const request = connection.head as Request;
    if (request.facts.role === 'housekeeping' && request.exchange === undefined) {
      connection.send(() => undefined);
      return;
    }
    const exchange = this.#exchangeOf(connection, request);
    const isRecorded = this.#add(exchange);
    exchange.isOnOldPrimary = this.#stage.isOldPrimary(connection.node);
    if (exchange.name.startsWith('SENTINEL')) this.lastAskedSentinel = connection.node;
    this.#place(connection, exchange);
    onStart(exchange);
    const changes = this.#stage.changesOn(connection.node);
    this.keys.follow(connection, exchange);
    connection.send((frame) => {
      exchange.endStep = ++this.step;
      exchange.reply =
        isRecorded || exchange.isPassive
          ? this.#stage.withLabels(replyText(frame, this.#secrets), connection.node)
          : '';
      if (isRecorded && exchange.mayWrite) exchange.frame = frame;
      exchange.isAnsweredDuringFaults = this.phase === 'during';
      exchange.errorCode = /^-(\w+)/.exec(startOf(frame, 20))?.[1] ?? null;
      exchange.hasMissedScript = exchange.name === 'EXEC' && exchange.usesScriptCache && hasNoScript(frame);
      exchange.wrote = exchange.mayWrite && this.#stage.changesOn(connection.node) > changes;
      onReply(exchange);
      if (connection.isMuted) exchange.lost = 'reply';
      else connection.unsent.push(exchange);
    });
  }

  /**
   * Sets `exchange.place`, the string by which a rerun finds the command. A command without an id gets one
   * such as `<id>+2`: the second command after `<id>` on its connection. This is needed after a lost reply,
   * when the rest of the pipeline runs without ids.
   */
  #place(connection: InterceptedConnection, exchange: Exchange): void {
    if (exchange.phase !== 'during') return;
    const [id, behind = 0] = this.#places.get(connection)?.split('+') ?? [];
    if (id !== undefined) exchange.place ??= `${id}+${Number(behind) + 1}`;
    if (exchange.place !== null) this.#places.set(connection, exchange.place);
  }

  lose(connection: InterceptedConnection, request: Request): void {
    const exchange = this.#exchangeOf(connection, request);
    exchange.lost = 'request';
    this.#add(exchange);
  }

  note(node: TestNode, note: string): void {
    this.entries.push({ note, node: this.#stage.labelOf(node) });
  }

  noteAt({ node }: Exchange, note: string): void {
    this.entries.push({ note, node });
  }

  /** Reclassifies everything recorded so far as setup, when a program sends its first start marker. */
  restart(): void {
    this.phase = 'before';
    this.#counts.clear();
    for (const entry of this.entries)
      if (isExchange(entry)) Object.assign(entry, { id: null, phase: 'before' });
  }

  #add(exchange: Exchange): boolean {
    if ((exchange.role === 'housekeeping' && exchange.id === null) || this.#room[exchange.phase]-- <= 0)
      return false;
    this.entries.push(exchange);
    return true;
  }

  #exchangeOf({ number, node }: Pick<InterceptedConnection, 'number' | 'node'>, request: Request): Exchange {
    request.exchange ??= {
      phase: this.phase,
      connection: number,
      node: this.#stage.labelOf(node),
      shard: this.#stage.labelOf(node.master ?? node),
      isOnReplica: node.role === 'replica',
      isOnSentinel: this.#stage.isSentinel(node),
      isInGroup: this.#stage.sentinels.length > 0,
      isOnOldPrimary: false,
      hasReplica: this.#stage.hasReplica(node.master ?? node),
      isPassive: request.facts.role === 'push' || request.facts.role === 'timer',
      follows: this.#room.during > 0 ? request.follows : null,
      arrivedAtMs: request.atMs,
      startStep: request.step,
      endStep: Number.POSITIVE_INFINITY,
      isPipelined: request.next !== undefined,
      id: null,
      place: null,
      reply: null,
      frame: null,
      isAnsweredDuringFaults: false,
      isLate: false,
      isAbandoned: false,
      source: null,
      site: null,
      errorCode: null,
      hasMissedScript: false,
      database: null,
      wrote: false,
      lost: null,
      calls: [],
      derivedKeys: new Set(),
      patterns: [],
      expirable: [],
      missing: [],
      ...request.facts,
    };
    return request.exchange;
  }
}

function copyState({ silenced, selected }: InterceptedConnection, life: ConnectionLife): void {
  Object.assign(life, { silence: silenced, selected });
}
