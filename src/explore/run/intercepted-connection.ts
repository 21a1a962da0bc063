/**
 * A proxy between a client and its node. Queues the client's commands, passes them on one at a time and pairs
 * them with replies.
 */

import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { ClockController } from '../../server/io/clock-controller.js';
import { type ByteString, bytesToByteString } from '../../server/resp/byte-string.js';
import { ReplyDecoder, type ReplyFrame, replyPrefix } from '../../server/resp/reply-decoder.js';
import { RequestDecoder } from '../../server/resp/request-decoder.js';
import type { ClientInput, ClientTransport } from '../../server/virtual-network/client-link.js';
import type { Secrets } from '../secrets.js';
import type { CommandFacts, TracedCommand, TracedConnection } from '../trace.js';
import { commandFactsOf, pushFacts, transactionFacts } from './command-facts.js';

/** Commands after which replies no longer correspond to commands. */
const UNPAIRED = /^(?:MONITOR|P?SYNC|REPLCONF|CLIENT REPLY)$/;
/** Matches the reply to a subscribe or unsubscribe command, which ends with the number of subscriptions. */
const CONFIRMATION = /^[*>]3\r\n\$\d+\r\n[ps]?(?:un)?subscribe\r\n/;
const OUTPUT_BYTES = 64 * 1024;

export interface CommandArrival {
  /** How many commands had run when the request arrived. */
  readonly epoch: number;
  readonly follows: TracedCommand | null;
  readonly atMs: number;
  /** How many commands and timers had ended when the request arrived. */
  readonly step: number;
}

export interface InterceptedRequest extends CommandArrival {
  facts: CommandFacts;
  bytes: readonly Uint8Array[];
  /** A reply that the client gets in place of the node's. */
  reply?: ReplyFrame;
  /** Whether ASKING preceded the command. */
  readonly isAsking: boolean;
  /** The command's entry in the trace. It is set when the command is first considered for running. */
  tracedCommand?: TracedCommand;
  /** The earlier request of the same connection that this one was moved ahead of. */
  passed?: InterceptedRequest;
  /**
   * The replies to requests that were moved ahead of this one. The client gets them after this one's reply.
   */
  laterReplies?: ReplyFrame;
  next?: InterceptedRequest | undefined;
}

export interface ConnectionOwner {
  readonly clockController: ClockController;
  readonly secrets: Secrets;
  arrival(): CommandArrival;
  /** Called when a command or reply arrives, or when either side closes. */
  onActivity(connection: InterceptedConnection): void;
  /** Called before the client gets a Pub/Sub message or an invalidation. */
  onPush(connection: InterceptedConnection, facts: CommandFacts, frame: ReplyFrame): void;
}

export class InterceptedConnection implements ClientInput {
  readonly number: number;
  readonly node: TestNode;
  /** Whether the node's replies are dropped. */
  isMuted = false;
  /**
   * Whether the connection was opened after a fault closed another one to this node, and has not run a
   * command yet.
   */
  isReconnecting = false;
  readsFromReplica = false;
  /** The command that made this connection a subscriber. */
  subscription: InterceptedRequest | null = null;
  /** Whether the client sent CLIENT REPLY, after which its commands are forwarded without being recorded. */
  hidesCommands = false;
  /** The side that closed the connection first. */
  closedBy: 'client' | 'node' | null = null;
  silenced: TracedConnection['silence'] = null;
  selected: TracedConnection['selected'] = null;
  readonly #owner: ConnectionOwner;
  readonly #client: ClientTransport;
  readonly #link: ClientInput;
  readonly #resolve: (argv: readonly ByteString[]) => Parameters<typeof commandFactsOf>[1];
  readonly #requests: RequestDecoder;
  readonly #replies = new ReplyDecoder((frame) => this.#onFrame(frame));
  /** The commands whose replies wait for the rest of their pipeline. */
  unsent: TracedCommand[] = [];
  /** Input that is not part of a queued request. */
  readonly #unread: Uint8Array[] = [];
  #first: InterceptedRequest | undefined;
  #last: InterceptedRequest | undefined;
  #inFlight: { readonly request: InterceptedRequest; onReply(frame: ReplyFrame): void } | null = null;
  #transaction: { readonly multi: InterceptedRequest; readonly queued: CommandFacts[] } | null = null;
  #isAsking = false;
  #output = '';
  #outputHolds = 0;
  #cutsNextFrame = false;
  #replacement: ReplyFrame | null = null;
  /** Whether the connection has ever sent WATCH or MULTI to the node. */
  #hasTransacted = false;
  #repliesToDrop = 0;
  /**
   * How input is forwarded: command by command (`intercepted`) or unchanged (`transparent`). `ending`
   * switches to `transparent` once the queue is empty, for input that cannot be split into commands.
   */
  #mode: 'intercepted' | 'ending' | 'transparent' = 'intercepted';
  #ending: 'end' | 'destroy' | 'reset' | null = null;
  #hasClientEnded = false;
  #hasClientLeft = false;

  constructor(
    owner: ConnectionOwner,
    number: number,
    node: TestNode,
    client: ClientTransport,
    connect: (transport: ClientTransport) => ClientInput,
  ) {
    this.#owner = owner;
    this.number = number;
    this.node = node;
    this.#client = client;
    this.#requests = new RequestDecoder(node.version);
    const { commands } = node.backendNode.node;
    this.#resolve = (argv) => commands.resolve(argv);
    this.#link = connect({
      ...client,
      get pendingBytes() {
        return client.pendingBytes;
      },
      write: (bytes) => {
        if (this.#mode === 'transparent') client.write(bytes);
        else this.#replies.push(typeof bytes === 'string' ? bytes : bytesToByteString(bytes));
      },
      end: () => this.end('end'),
      destroy: () => this.end('destroy'),
      reset: () => this.end('reset'),
    });
  }

  get library(): ByteString {
    return this.#link.library;
  }

  /** The client's address, as the node sees it. */
  get address(): string {
    return this.#client.remoteAddress;
  }

  /** The command that can run next. */
  get head(): InterceptedRequest | undefined {
    return this.#inFlight === null && this.#ending === null ? this.#first : undefined;
  }

  /** The command that the node has not answered yet. */
  get blocked(): InterceptedRequest | null {
    return this.#inFlight?.request ?? null;
  }

  /**
   * The queued commands and whole transactions that can be reordered, up to the first command that changes
   * the connection's state.
   */
  get batches(): InterceptedRequest[][] {
    const batches: InterceptedRequest[][] = [];
    let batch: InterceptedRequest[] = [];
    for (let one = this.head; one !== undefined && one.passed === undefined; one = one.next) {
      const { name, role, keys } = one.facts;
      batch.push(one);
      if (name === 'MULTI' || role === 'queued') continue;
      const hasBegun = name === 'EXEC' && batch[0]?.facts.name !== 'MULTI';
      if (hasBegun || one.isAsking || keys.length === 0 || /WATCH|SUBSCRIBE/.test(name)) break;
      batches.push(batch);
      batch = [];
    }
    return batches;
  }

  /**
   * Whether the connection can be closed now. Commands that a client sent before it left still run, unless
   * they wait behind a blocked one.
   */
  get isOver(): boolean {
    if (this.#hasClientEnded && this.head === undefined) return true;
    // Stay open while output is delayed, which may be the reply to QUIT.
    return this.#ending !== null && (this.#outputHolds === 0 || this.#output === '' || this.isMuted);
  }

  receive(chunk: Uint8Array): void {
    if (this.silenced !== null) {
      this.silenced = 'used';
      return;
    }
    this.#unread.push(chunk);
    if (this.#mode === 'intercepted') this.#requests.push(chunk);
    while (this.#mode === 'intercepted') {
      const before = this.#requests.consumedBytes;
      const argv = this.#requests.next();
      if (this.#requests.protocolError !== null) this.#mode = 'ending';
      if (argv === null) break;
      const facts = commandFactsOf(argv, this.#resolve(argv), this.#owner.secrets, (sha) =>
        this.#scriptOf(sha),
      );
      this.hidesCommands ||= facts.name === 'CLIENT REPLY';
      if (UNPAIRED.test(facts.name)) this.#mode = 'ending';
      else this.#enqueue(facts, this.#take(this.#requests.consumedBytes - before));
    }
    this.#owner.onActivity(this);
  }

  onHalfClose(): boolean {
    this.closedBy ??= 'client';
    this.#hasClientEnded = true;
    this.#owner.onActivity(this);
    return true;
  }

  onClosed(): void {
    this.closedBy ??= 'client';
    this.#hasClientEnded = true;
    this.#hasClientLeft = true;
    this.#owner.onActivity(this);
  }

  /** Passes the next queued command to the node. `onReply` is called before the client gets the reply. */
  send(onReply: (frame: ReplyFrame) => void): void {
    const request = this.#first as InterceptedRequest;
    const { facts, bytes, next } = request;
    this.#first = next;
    this.isReconnecting = false;
    if (facts.name === 'READONLY') this.readsFromReplica = true;
    if (facts.name === 'SELECT') this.selected = Number(facts.text.split(' ')[1]);
    if (facts.name === 'QUIT') this.closedBy ??= 'client';
    this.#hasTransacted ||= facts.name === 'WATCH' || facts.name === 'MULTI';
    this.#inFlight = { request, onReply };
    this.#forward(bytes);
  }

  /** Replies to the next queued command in place of the node, which never sees it. */
  answer(reply: string): void {
    this.#first = this.#first?.next;
    this.#output += reply;
    if (this.#first === undefined) this.flush();
    this.#owner.onActivity(this);
  }

  /** Replaces the next queued command by one without effect, and gives the client this reply for it. */
  skipHead(reply: ReplyFrame): void {
    const request = this.#first as InterceptedRequest;
    request.bytes = [Buffer.from(request.facts.name === 'EXEC' ? 'DISCARD\r\n' : 'PING\r\n')];
    request.reply = reply;
  }

  /**
   * Moves one of the later `batches` to the front of the queue. The client still gets the replies in the
   * order of its commands.
   */
  runFirst(batch: readonly InterceptedRequest[]): void {
    const passed = this.batches.flat().find(({ next }) => next === batch[0]) as InterceptedRequest;
    const end = batch.at(-1) as InterceptedRequest;
    for (const one of batch) one.passed = passed;
    if (this.#last === end) this.#last = passed;
    [passed.next, end.next, this.#first] = [end.next, this.#first, batch[0]];
  }

  /** Replaces the node's reply to the current command. Call it in `onReply`. */
  replaceReply(reply: ReplyFrame): void {
    this.#replacement = reply;
  }

  /** Ends the connection's MULTI and WATCH on the node, unseen by the client. */
  dropTransaction(): void {
    if (!this.#hasTransacted || this.#inFlight !== null) return;
    this.#repliesToDrop += 2;
    this.#forward([Buffer.from('DISCARD\r\nUNWATCH\r\n')]);
  }

  /** Changes the connection's database on the node, unseen by the client. */
  select(index: number): void {
    this.selected = index;
    this.#repliesToDrop++;
    this.#forward([Buffer.from(`SELECT ${index}\r\n`)]);
  }

  /**
   * Sends the buffered replies to the client. They are buffered so that those of a pipeline leave together.
   */
  flush(): void {
    if (this.#outputHolds > 0) return;
    const output = this.#output;
    this.#output = '';
    this.unsent = [];
    if (output !== '' && !this.#hasClientLeft) this.#client.write(output);
  }

  /** Delays all output to the client until the returned function is called. */
  holdOutput(): () => void {
    this.#outputHolds++;
    return () => {
      this.#outputHolds--;
      this.flush();
      this.#owner.onActivity(this);
    };
  }

  /** Truncates the output: the client gets the first half of the next reply, and nothing after it. */
  cutOutput(): void {
    this.isMuted = true;
    this.#cutsNextFrame = true;
  }

  /** Passes a frame to the client even though the connection's replies are being dropped. */
  deliver(frame: ReplyFrame): void {
    this.#output += frame.join('');
  }

  /** Drops the queued commands, and all further data in both directions. */
  silence(): void {
    this.flush();
    this.isMuted = true;
    this.silenced = this.#first === undefined ? 'idle' : 'used';
    this.#first = undefined;
  }

  passUnpairedInput(): void {
    if (this.#mode === 'intercepted' || this.#first !== undefined || this.#inFlight !== null) return;
    this.#mode = 'transparent';
    this.#forward(this.#unread.splice(0));
  }

  /** Marks the connection as ended, so that no further command runs. The client finds out at close(). */
  end(how: 'end' | 'destroy' | 'reset'): void {
    this.#ending ??= how;
    this.closedBy ??= 'node';
    this.#onNodeActivity();
  }

  /**
   * Closes the connection on both the node and the client.
   * @returns the commands that never ran.
   */
  close(): InterceptedRequest[] {
    this.#owner.clockController.input(() => {
      this.#link.onClosed();
      if (!this.#hasClientLeft) this.#client[this.#ending ?? 'end']();
    });
    const lost: InterceptedRequest[] = [];
    for (; this.#first !== undefined; this.#first = this.#first.next) lost.push(this.#first);
    return lost;
  }

  #scriptOf(sha: string): ByteString | null {
    return this.node.isRunning ? (this.node.process.node.scripting?.sourceOf(sha) ?? null) : null;
  }

  #forward(pieces: readonly Uint8Array[]): void {
    for (const piece of pieces) this.#owner.clockController.input(() => this.#link.receive(piece));
  }

  #enqueue(facts: CommandFacts, bytes: readonly Uint8Array[]): void {
    const request: InterceptedRequest = { facts, bytes, isAsking: this.#isAsking, ...this.#owner.arrival() };
    this.#trackTransaction(request);
    if (this.#transaction === null) this.#isAsking = facts.name === 'ASKING';
    if (this.#first === undefined || this.#last === undefined) this.#first = request;
    else this.#last.next = request;
    this.#last = request;
  }

  #trackTransaction(request: InterceptedRequest): void {
    const { facts } = request;
    if (this.#transaction === null) {
      if (facts.name === 'MULTI') this.#transaction = { multi: request, queued: [] };
      return;
    }
    const { multi, queued } = this.#transaction;
    if (!['EXEC', 'DISCARD', 'RESET'].includes(facts.name)) {
      request.facts = { ...facts, role: 'queued' };
      queued.push(facts);
      return;
    }
    this.#transaction = null;
    if (facts.name !== 'EXEC') return;
    multi.facts = transactionFacts(multi.facts, queued);
    request.facts = {
      ...transactionFacts(facts, queued),
      role: multi.tracedCommand === undefined ? 'pipelined-exec' : 'command',
    };
  }

  #take(count: number): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    for (let missing = count; missing > 0; ) {
      const chunk = this.#unread.shift() as Uint8Array;
      if (chunk.length > missing) this.#unread.unshift(chunk.subarray(missing));
      pieces.push(chunk.subarray(0, missing));
      missing -= chunk.length;
    }
    return pieces;
  }

  #trackSubscription(frame: ReplyFrame): void {
    if (!CONFIRMATION.test(replyPrefix(frame, 32))) return;
    if (frame.join('').endsWith(':0\r\n')) this.subscription = null;
    else this.subscription ??= this.blocked;
  }

  #onFrame(sent: ReplyFrame): void {
    const waiting = this.#inFlight;
    const isPush = sent[0]?.[0] === '>';
    const frame = isPush ? sent : (waiting?.request.reply ?? sent);
    if (!isPush && this.#repliesToDrop > 0) {
      this.#repliesToDrop--;
      return;
    }
    const push = waiting === null || isPush ? pushFacts(frame, this.#owner.secrets) : null;
    const isSubscribing = waiting?.request.facts.name.endsWith('SUBSCRIBE') === true;
    if (push !== null) this.#owner.onPush(this, push, frame);
    else if (waiting === null || isPush || isSubscribing) this.#trackSubscription(frame);
    const isReply = push === null && waiting !== null && (isSubscribing || !isPush);
    if (isReply) {
      this.#inFlight = null;
      waiting.onReply(frame);
    }
    if (this.#cutsNextFrame) {
      this.#cutsNextFrame = false;
      this.#output += replyPrefix(frame, Math.floor(frame.reduce((sum, { length }) => sum + length, 0) / 2));
      this.flush();
    }
    const { passed, laterReplies = [] }: Partial<InterceptedRequest> = isReply ? waiting.request : {};
    const pieces = [...(this.#replacement ?? frame), ...laterReplies];
    if (passed !== undefined) passed.laterReplies = [...(passed.laterReplies ?? []), ...pieces];
    else if (!this.isMuted)
      for (const piece of pieces) {
        if (this.#output.length + piece.length > OUTPUT_BYTES) this.flush();
        this.#output += piece;
      }
    this.#replacement = null;
    if (this.#first === undefined) this.flush();
    this.#onNodeActivity();
  }

  /**
   * Reports a reply or a close by the node as traffic, even if the client has got nothing yet, so that
   * virtual time stops skipping ahead.
   */
  #onNodeActivity(): void {
    this.#owner.clockController.traffic++;
    this.#owner.onActivity(this);
  }
}
