/** Writes the trace of a run, and gives commands the ids by which schedules refer to them. */
import { type ReplyFrame, startOf } from '../../../server/resp/reply-decoder.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Secrets } from '../secrets.js';
import { type CommandFacts, type Exchange, isExchange, type Note, type Phase } from '../trace.js';
import { familyOf, replyText, waitingFacts } from './command-facts.js';
import type { InterceptedConnection, Request } from './intercepted-connection.js';
import type { Stage } from './stage.js';

/** Bounds the memory of a run that sends commands in an endless loop. */
export const MAX_ENTRIES = 100_000;
/** Setup and assertions only give context to a story. */
const MAX_OUTSIDE = 200;

export class Recorder {
  readonly entries: (Exchange | Note)[] = [];
  phase: Phase = 'before';
  /** The last one that got a SENTINEL command. */
  lastAskedSentinel: TestNode | null = null;
  readonly #stage: Stage;
  readonly #secrets: Secrets;
  readonly #known: ReadonlySet<string> | null;
  readonly #counts = new Map<string, number>();
  readonly #room = { before: MAX_OUTSIDE, during: MAX_ENTRIES, after: MAX_OUTSIDE };

  constructor(stage: Stage, secrets: Secrets, known: readonly string[] | null) {
    this.#stage = stage;
    this.#secrets = secrets;
    this.#known = known === null ? null : new Set(known);
  }

  #signatureOf({ signatures }: CommandFacts): string {
    return (
      signatures.find((signature) => this.#known?.has(signature) ?? true) ?? (signatures.at(-1) as string)
    );
  }

  /** Clients retry at random nodes, so a command that is only going to be redirected is not counted. */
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

  /** Makes a target of what the connection has been waiting for since the setup. */
  adopt(connection: InterceptedConnection): Exchange | null {
    const blocked = connection.blocked?.exchange;
    const subscription = connection.subscription?.exchange;
    const exchange = blocked ?? (subscription && { ...subscription, id: null, reply: null });
    if (exchange === undefined || exchange.id !== null || exchange.role !== 'command') return null;
    const index = this.entries.indexOf(exchange);
    if (index >= 0) this.entries.splice(index, 1);
    Object.assign(exchange, waitingFacts(exchange), {
      phase: 'during',
      isPassive: true,
      isAnsweredInside: false,
      follows: null,
    });
    this.#add(exchange);
    return this.#identify(exchange);
  }

  /** @returns null outside of withFaults(). */
  push(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): Exchange | null {
    if (this.phase !== 'during' || this.#room.during <= 0) return null;
    const request = { facts, bytes: [], isAsking: false, epoch: 0, follows: null, atMs: 0 };
    const exchange = this.#exchangeOf(connection, request);
    exchange.reply = replyText(frame, this.#secrets);
    exchange.isAnsweredInside = true;
    this.#add(exchange);
    return this.#identify(exchange);
  }

  #identify(exchange: Exchange): Exchange {
    const signature = this.#signatureOf(exchange);
    const nth = (this.#counts.get(signature) ?? 0) + 1;
    this.#counts.set(signature, nth);
    exchange.id = { name: familyOf(exchange.name).replace(/\W|^$/g, '_'), signature, nth };
    return exchange;
  }

  /** Runs the next command of a connection. `onReply` may mute the connection. */
  send(connection: InterceptedConnection, onReply: (exchange: Exchange) => void): void {
    const request = connection.head as Request;
    if (request.facts.role === 'housekeeping' && request.exchange === undefined) {
      connection.send(() => undefined);
      return;
    }
    const exchange = this.#exchangeOf(connection, request);
    const isRecorded = this.#add(exchange);
    exchange.isOnOldPrimary = this.#stage.isOldPrimary(connection.node);
    if (exchange.name.startsWith('SENTINEL')) this.lastAskedSentinel = connection.node;
    const changes = this.#stage.changesOn(connection.node);
    connection.send((frame) => {
      exchange.reply =
        isRecorded || exchange.isPassive
          ? this.#stage.withLabels(replyText(frame, this.#secrets), connection.node)
          : '';
      exchange.isAnsweredInside = this.phase === 'during';
      exchange.errorCode = /^-(\w+)/.exec(startOf(frame, 20))?.[1] ?? null;
      exchange.wrote = exchange.mayWrite && this.#stage.changesOn(connection.node) > changes;
      onReply(exchange);
      if (connection.isMuted) exchange.lost = 'reply';
    });
  }

  lose(connection: InterceptedConnection, request: Request): void {
    const exchange = this.#exchangeOf(connection, request);
    exchange.lost = 'request';
    this.#add(exchange);
  }

  note(node: TestNode, note: string): void {
    this.entries.push({ note, node: this.#stage.labelOf(node) });
  }

  /** What was recorded so far turned out to be setup. */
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

  #exchangeOf({ number, node }: InterceptedConnection, request: Request): Exchange {
    request.exchange ??= {
      phase: this.phase,
      connection: number,
      node: this.#stage.labelOf(node),
      isOnReplica: node.role === 'replica',
      isOnSentinel: this.#stage.isSentinel(node),
      isOnOldPrimary: false,
      hasReplica: this.#stage.hasReplica(node.master ?? node),
      isPassive: request.facts.role === 'push',
      follows: this.#room.during > 0 ? request.follows : null,
      arrivedAtMs: request.atMs,
      isPipelined: request.next !== undefined,
      id: null,
      reply: null,
      isAnsweredInside: false,
      isLate: false,
      source: null,
      errorCode: null,
      wrote: false,
      lost: null,
      ...request.facts,
    };
    return request.exchange;
  }
}
