/** Writes the trace of a run, and gives commands the ids by which schedules refer to them. */

import type { TestNode } from '../../kit/components/nodes/test-node.js';
import { type ReplyFrame, replyPrefix } from '../../server/resp/reply-decoder.js';
import { commandIdText } from '../schedule.js';
import type { Secrets } from '../secrets.js';
import {
  BLOCKING_COMMANDS,
  type CommandFacts,
  type FaultNote,
  isTracedCommand,
  type ScenarioPhase,
  type TracedCommand,
  type TracedConnection,
} from '../trace.js';
import {
  blockedCommandFacts,
  commandFamilyOf,
  hasNoScriptError,
  replyFrameText,
  timerFacts,
} from './command-facts.js';
import type { FaultActions } from './fault-actions.js';
import type { InterceptedConnection, InterceptedRequest } from './intercepted-connection.js';
import { KeyTracker } from './key-tracker.js';

/** Bounds the memory of a run that sends commands in an endless loop. */
export const MAX_TRACE_ENTRIES = 100_000;
/**
 * How many commands are recorded before withFaults(), and how many after it. They only give context to a
 * report.
 */
const MAX_OUTSIDE = 200;

export class TraceRecorder {
  readonly entries: (TracedCommand | FaultNote)[] = [];
  readonly keys: KeyTracker;
  /** The commands whose replies a `late-reply` fault is still delaying. */
  readonly delayed = new Set<TracedCommand>();
  phase: ScenarioPhase = 'before';
  /** How many commands and timers have ended. */
  step = 0;
  /** When a node or a fault last closed a connection, or an outage ended, on the clients' clock. */
  disruptedAtMs = 0;
  /** The last Sentinel that got a SENTINEL command. */
  lastAskedSentinel: TestNode | null = null;
  readonly #stage: FaultActions;
  readonly #secrets: Secrets;
  readonly #known: ReadonlySet<string> | null;
  readonly #tracedConnections: TracedConnection[] = [];
  /**
   * The records of the open connections. A closed one is removed, because it would keep its sockets in
   * memory.
   */
  readonly #open = new Map<InterceptedConnection, TracedConnection>();
  /** For each connection, the string by which a rerun finds its latest command (`TracedCommand.place`). */
  readonly #places = new WeakMap<InterceptedConnection, string>();
  readonly #counts = new Map<string, number>();
  readonly #room = { before: MAX_OUTSIDE, during: MAX_TRACE_ENTRIES, after: MAX_OUTSIDE };

  constructor(stage: FaultActions, secrets: Secrets, known: readonly string[] | null) {
    this.#stage = stage;
    this.#secrets = secrets;
    this.keys = new KeyTracker(stage, secrets);
    this.#known = known === null ? null : new Set(known);
  }

  /** A snapshot of the records of all connections. */
  get connections(): TracedConnection[] {
    for (const [connection, tracedConnection] of this.#open) copyState(connection, tracedConnection);
    return this.#tracedConnections.map((tracedConnection) => ({ ...tracedConnection }));
  }

  onOpened(connection: InterceptedConnection): void {
    if (this.#tracedConnections.length >= MAX_TRACE_ENTRIES) return;
    const tracedConnection: TracedConnection = {
      number: connection.number,
      isOnSentinel: this.#stage.isSentinel(connection.node),
      isFromSetup: this.phase === 'before',
      openedAt: this.entries.length,
      closed: null,
      waitedIn: null,
      silence: null,
      selected: null,
    };
    this.#tracedConnections.push(tracedConnection);
    this.#open.set(connection, tracedConnection);
  }

  /**
   * Records that a connection has closed.
   * @param lost its commands that never ran.
   */
  onClosed(connection: InterceptedConnection, lost: readonly InterceptedRequest[], nowMs: number): void {
    const { closedBy, blocked, subscription } = connection;
    const noticedAt = this.entries.length;
    // Date the close before any fault descriptions (notes) at the end of the trace. The client may have
    // reconnected before those were added, and the close must precede that reconnect.
    const at = this.entries.findLastIndex((entry) => !('note' in entry)) + 1;
    for (const request of lost) this.lose(connection, request);
    const tracedConnection = this.#open.get(connection);
    if (tracedConnection === undefined) return;
    this.#open.delete(connection);
    copyState(connection, tracedConnection);
    if (closedBy === 'node') this.disruptedAtMs = nowMs;
    tracedConnection.closed = { at, noticedAt, by: closedBy ?? 'node' };
    const waiting = [blocked, lost[0]].find((request) => BLOCKING_COMMANDS.test(request?.facts.name ?? ''));
    tracedConnection.waitedIn = (waiting ?? subscription)?.tracedCommand ?? null;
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
  isTarget(connection: InterceptedConnection, { facts, isAsking }: InterceptedRequest): boolean {
    if (this.phase !== 'during' || facts.role === 'queued') return false;
    if (facts.role === 'housekeeping') return connection.isReconnecting && facts.slot === null;
    return (
      isAsking ||
      this.#stage.serves(connection.node, facts.slot, connection.readsFromReplica && !facts.mayWrite)
    );
  }

  identify(connection: InterceptedConnection, request: InterceptedRequest): TracedCommand {
    return this.#identify(this.#exchangeOf(connection, request));
  }

  /** Lets faults target the blocking command or subscription that the connection sent before withFaults(). */
  adopt(connection: InterceptedConnection): TracedCommand | null {
    const blocked = connection.blocked?.tracedCommand;
    const subscription = connection.subscription?.tracedCommand;
    const tracedCommand =
      blocked ??
      (subscription && { ...subscription, id: null, reply: null, endStep: Number.POSITIVE_INFINITY });
    if (tracedCommand === undefined || tracedCommand.id !== null || tracedCommand.role !== 'command')
      return null;
    const index = this.entries.indexOf(tracedCommand);
    if (index >= 0) this.entries.splice(index, 1);
    for (const tracedConnection of index < 0 ? [] : this.#tracedConnections)
      if (tracedConnection.openedAt > index)
        Object.assign(tracedConnection, { openedAt: tracedConnection.openedAt - 1 });
    Object.assign(tracedCommand, blockedCommandFacts(tracedCommand), {
      phase: 'during',
      isPassive: true,
      isAnsweredDuringFaults: false,
      follows: null,
    });
    this.#add(tracedCommand);
    return this.#identify(tracedCommand);
  }

  /**
   * Records a Pub/Sub message or an invalidation.
   * @returns null outside of withFaults().
   */
  push(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): TracedCommand | null {
    if (this.phase !== 'during' || this.#room.during <= 0) return null;
    const request = { facts, bytes: [], isAsking: false, epoch: 0, follows: null, atMs: 0, step: this.step };
    return this.#addEnded(this.#exchangeOf(connection, request), replyFrameText(frame, this.#secrets));
  }

  /**
   * Records that a timer of the application fires.
   * @param step the value of `step` when the timer was set.
   * @returns null outside of withFaults().
   */
  timer(delayMs: number, site: string, atMs: number, step: number): TracedCommand | null {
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

  #addEnded(tracedCommand: TracedCommand, reply: string): TracedCommand {
    Object.assign(tracedCommand, { reply, isAnsweredDuringFaults: true, endStep: ++this.step });
    this.#add(tracedCommand);
    return this.#identify(tracedCommand);
  }

  #identify(tracedCommand: TracedCommand): TracedCommand {
    const signature = this.#signatureOf(tracedCommand);
    const nth = (this.#counts.get(signature) ?? 0) + 1;
    this.#counts.set(signature, nth);
    tracedCommand.id = { name: commandFamilyOf(tracedCommand.name).replace(/\W|^$/g, '_'), signature, nth };
    tracedCommand.place = commandIdText(tracedCommand.id);
    return tracedCommand;
  }

  /** Runs and records the next command of a connection. `onReply` may set `isMuted` to drop the reply. */
  send(
    connection: InterceptedConnection,
    onStart: (tracedCommand: TracedCommand) => void,
    onReply: (tracedCommand: TracedCommand) => void,
  ): void {
    const request = connection.head as InterceptedRequest;
    if (request.facts.role === 'housekeeping' && request.tracedCommand === undefined) {
      connection.send(() => undefined);
      return;
    }
    const tracedCommand = this.#exchangeOf(connection, request);
    const isRecorded = this.#add(tracedCommand);
    tracedCommand.isOnOldPrimary = this.#stage.isOldPrimary(connection.node);
    if (tracedCommand.name.startsWith('SENTINEL')) this.lastAskedSentinel = connection.node;
    this.#place(connection, tracedCommand);
    onStart(tracedCommand);
    const changes = this.#stage.changesOn(connection.node);
    this.keys.follow(connection, tracedCommand);
    connection.send((frame) => {
      tracedCommand.endStep = ++this.step;
      tracedCommand.reply =
        isRecorded || tracedCommand.isPassive
          ? this.#stage.withLabels(replyFrameText(frame, this.#secrets), connection.node)
          : '';
      if (isRecorded && tracedCommand.mayWrite) tracedCommand.frame = frame;
      tracedCommand.isAnsweredDuringFaults = this.phase === 'during';
      tracedCommand.errorCode = /^-(\w+)/.exec(replyPrefix(frame, 20))?.[1] ?? null;
      tracedCommand.hasMissedScript =
        tracedCommand.name === 'EXEC' && tracedCommand.usesScriptCache && hasNoScriptError(frame);
      tracedCommand.wrote = tracedCommand.mayWrite && this.#stage.changesOn(connection.node) > changes;
      onReply(tracedCommand);
      if (connection.isMuted) tracedCommand.lost = 'reply';
      else connection.unsent.push(tracedCommand);
    });
  }

  /**
   * Sets `tracedCommand.place`, the string by which a rerun finds the command. A command without an id gets
   * one such as `<id>+2`: the second command after `<id>` on its connection. This is needed after a lost
   * reply, when the rest of the pipeline runs without ids.
   */
  #place(connection: InterceptedConnection, tracedCommand: TracedCommand): void {
    if (tracedCommand.phase !== 'during') return;
    const [id, behind = 0] = this.#places.get(connection)?.split('+') ?? [];
    if (id !== undefined) tracedCommand.place ??= `${id}+${Number(behind) + 1}`;
    if (tracedCommand.place !== null) this.#places.set(connection, tracedCommand.place);
  }

  lose(connection: InterceptedConnection, request: InterceptedRequest): void {
    const tracedCommand = this.#exchangeOf(connection, request);
    tracedCommand.lost = 'request';
    this.#add(tracedCommand);
  }

  note(node: TestNode, note: string): void {
    this.entries.push({ note, node: this.#stage.labelOf(node) });
  }

  noteAt({ node }: TracedCommand, note: string): void {
    this.entries.push({ note, node });
  }

  /** Reclassifies everything recorded so far as setup, when a program sends its first start marker. */
  restart(): void {
    this.phase = 'before';
    this.#counts.clear();
    for (const entry of this.entries)
      if (isTracedCommand(entry)) Object.assign(entry, { id: null, phase: 'before' });
  }

  #add(tracedCommand: TracedCommand): boolean {
    if (
      (tracedCommand.role === 'housekeeping' && tracedCommand.id === null) ||
      this.#room[tracedCommand.phase]-- <= 0
    )
      return false;
    this.entries.push(tracedCommand);
    return true;
  }

  #exchangeOf(
    { number, node }: Pick<InterceptedConnection, 'number' | 'node'>,
    request: InterceptedRequest,
  ): TracedCommand {
    request.tracedCommand ??= {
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
    return request.tracedCommand;
  }
}

function copyState({ silenced, selected }: InterceptedConnection, tracedConnection: TracedConnection): void {
  Object.assign(tracedConnection, { silence: silenced, selected });
}
