/**
 * A proxy between the clients of one run and its nodes. Commands run as they arrive, and a listener can drop
 * replies.
 */

import { commandNameOfCall } from '../../kit/components/faults/command-call.js';
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import { nextLoopTurn, realMonotonicMs } from '../../runtime/natives.js';
import type { Database } from '../../server/keyspace/database.js';
import type { CallObserver } from '../../server/node/execution/execution.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import { type ReplyFrame, replyPrefix } from '../../server/resp/reply-decoder.js';
import type { ClientInput, ClientTransport } from '../../server/virtual-network/client-link.js';
import { consumingCallOf, hasEffect, isReadAffectedBy } from '../diagnosis/retry-rules.js';
import { commandFamilyOf, replyFrameText } from '../run/command-facts.js';
import {
  type ConnectionOwner,
  InterceptedConnection,
  type InterceptedRequest,
} from '../run/intercepted-connection.js';
import { recordExecutedCall, SCRIPT_OR_EXEC } from '../run/key-tracker.js';
import type { Secrets } from '../secrets.js';
import type { CommandFacts, CommandOutcome } from '../trace.js';
import type { BatchUnit, BytePosition, CommandSenders } from './senders.js';

/** Writes whose retry leaves the same data and gets the same reply, unless they have a condition. */
const OVERWRITES = /^(?:M?SET|HMSET|P?SETEX|LSET|P?EXPIRE(?:AT)?|JSON\.SET|FLUSH(?:DB|ALL))$/;
const CONDITION = /^(?:NX|GET|GT|LT|IF\w+)$/i;
/** The replies of a batch are joined into one socket write if each is smaller than this. */
const JOINED_BYTES = 16_384;
/** A write is compared with this many of the reads before it. */
const MAX_READS = 1000;
/** The longest real time that replies wait for the rest of their batch. The client may never log its end. */
const LONGEST_BURST_MS = 2000;
const ARRIVAL = { epoch: 0, follows: null, atMs: 0, step: 0 };

/** A command that may write, or a transaction. */
export interface ProxiedWrite extends CommandFacts, CommandOutcome {
  /** The command's name and script, or those of the commands in the transaction. */
  readonly kind: string;
  /** The number of the write's connection, in the order in which connections were opened. */
  readonly connection: number;
  readonly position: BytePosition;
  readonly atMs: number;
  frame: ReplyFrame;
  /** Whether the write only overwrites unconditionally, so that a retry does no harm. */
  isBlind: boolean;
  /**
   * The earlier reads of the same batch whose data this write has changed. If they are resent, they see the
   * change.
   */
  reads: readonly ProxiedRead[];
}

/** A command with keys that has changed nothing, or has yet to run. */
export interface ProxiedRead {
  readonly facts: CommandFacts;
  readonly connection: number;
  frame: ReplyFrame;
}

/** A key that a write command uses, directly or inside a script or transaction. */
export interface WrittenKey {
  readonly name: string;
  readonly argv: readonly ByteString[];
  readonly database: Database;
  readonly key: ByteString;
}

export interface ProxyListener {
  /**
   * Called before a write runs.
   * @returns a reply to send instead of running the write, or undefined to run it.
   */
  beforeRun?(write: ProxiedWrite): ReplyFrame | undefined;
  /** Called before any command with keys runs. A returned reply is sent instead of running the command. */
  beforeRead?(read: ProxiedRead): ReplyFrame | undefined;
  /**
   * Called for each key that the write uses, also inside its script.
   * @returns a function to call after that use.
   */
  onKey?(write: ProxiedWrite, use: WrittenKey): (hasChanged: boolean) => void;
  /**
   * Called after a write has run.
   * @returns whether to drop its reply, and the other replies of its batch.
   */
  afterRun(write: ProxiedWrite): boolean;
  /**
   * Called when a connection was closed to drop the replies to these writes.
   * @param newest the number of the last connection that was opened.
   */
  onLost?(writes: readonly ProxiedWrite[], newest: number): void;
}

export function hasChangedData(write: ProxiedWrite): boolean {
  return write.calls.some(hasEffect) || consumingCallOf(write) !== undefined;
}

interface Shared {
  readonly listener: ProxyListener;
  readonly secrets: Secrets;
  readonly observe: CallObserver;
  /** The write that each client is running, by the client's address. */
  readonly running: Map<string, ProxiedWrite>;
  readonly portUses: Map<number, number>;
  readonly unit: BatchUnit;
  senders: CommandSenders | null;
  connections: number;
  hasUnseenCommands: boolean;
}

export class CommandProxy {
  readonly #shared: Shared;

  /** @param unit how commands are grouped into batches, regardless of the TCP chunks in which they arrive. */
  constructor(listener: ProxyListener, secrets: Secrets, unit: BatchUnit = 'burst') {
    const running = new Map<string, ProxiedWrite>();
    const observe: CallObserver = (client, database, call) => {
      const write = running.get(client.address);
      const { command, argv } = call;
      const name = write === undefined ? '' : commandNameOfCall(command, argv);
      if (write === undefined || SCRIPT_OR_EXEC.test(name)) return undefined;
      const keys = command.keyPositions(argv).map((position) => argv[position] as ByteString);
      write.isBlind &&= OVERWRITES.test(name) && !argv.slice(3).some((word) => CONDITION.test(word));
      const afterUses = command.isWrite
        ? keys.map((key) => listener.onKey?.(write, { name, argv, database, key }))
        : [];
      return (hasChanged) => {
        // A write that deletes its key, such as EXPIRE with a TTL of 0, is not safe to retry: the retry gets
        // a different reply.
        if (hasChanged) write.isBlind &&= keys.every((key) => database.isStored(key));
        recordExecutedCall(write, call, keys, hasChanged);
        for (const afterUse of afterUses) afterUse?.(hasChanged);
      };
    };
    this.#shared = {
      listener,
      secrets,
      observe,
      running,
      portUses: new Map(),
      unit,
      senders: null,
      connections: 0,
      hasUnseenCommands: false,
    };
  }

  /** Whether a client has used CLIENT REPLY, after which its commands are not recorded. */
  get hasUnseenCommands(): boolean {
    return this.#shared.hasUnseenCommands;
  }

  /** Tells which code sent each command. Null until attach() is called. */
  get senders(): CommandSenders | null {
    return this.#shared.senders;
  }

  attach({ kit }: Deployment, senders: CommandSenders): void {
    this.#shared.senders = senders;
    kit.clients.interceptConnections(
      (node) => (client, connect) =>
        new Relay(this.#shared, kit.clockController, node, client, connect).connection,
    );
  }
}

function scriptCallOf({ script, keys }: CommandFacts): string {
  return [script, ...keys].join();
}

class CountingConnection extends InterceptedConnection {
  receivedBytes = 0;

  override receive(chunk: Uint8Array): void {
    this.receivedBytes += chunk.length;
    super.receive(chunk);
  }
}

class Relay {
  readonly connection: CountingConnection;
  readonly #shared: Shared;
  readonly #clockController: ConnectionOwner['clockController'];
  readonly #client: ClientTransport;
  readonly #origin: Pick<BytePosition, 'port' | 'nthOfPort'>;
  /** The kinds of the commands since MULTI. */
  readonly #queued = new Set<string>();
  /** The commands that got NOSCRIPT, by script and keys. */
  readonly #refused = new Map<string, BytePosition>();
  /** The output of the batch that is running. Null between batches. */
  #output: Parameters<ClientTransport['write']>[0][] | null = null;
  #writes: ProxiedWrite[] = [];
  /** The reads of the current batch that no write has affected so far. */
  #reads: ProxiedRead[] = [];
  #batch = 0;
  #requestBytes = 0;
  #replyBytes = 0;
  /** The first byte of the batch, and the real time at which it began. */
  #start = { at: 0, ms: 0 };
  /** Whether the client process failed to log the end of its last batch within LONGEST_BURST_MS. */
  #isOverdue = false;
  #isDue = false;
  #isClosed = false;

  constructor(
    shared: Shared,
    clockController: ConnectionOwner['clockController'],
    node: TestNode,
    client: ClientTransport,
    connect: (transport: ClientTransport) => ClientInput,
  ) {
    this.#shared = shared;
    this.#clockController = clockController;
    this.#client = client;
    const port = Number(client.remoteAddress.split(':').at(-1));
    this.#origin = { port, nthOfPort: shared.portUses.get(port) ?? 0 };
    const owner: ConnectionOwner = {
      clockController,
      secrets: shared.secrets,
      arrival: () => ARRIVAL,
      onPush: () => undefined,
      onActivity: () => this.#wake(),
    };
    const { remoteAddress, localAddress, tls = false, certificateNames } = client;
    const transport: ClientTransport = {
      remoteAddress,
      localAddress,
      tls,
      certificateNames,
      get pendingBytes() {
        return client.pendingBytes;
      },
      write: (bytes) => {
        this.#replyBytes += bytes.length;
        if (this.#output === null) client.write(bytes);
        else this.#output.push(bytes);
      },
      end: () => client.end(),
      destroy: () => client.destroy(),
      reset: () => client.reset(),
    };
    this.connection = new CountingConnection(owner, ++shared.connections, node, transport, connect);
  }

  #wake(): void {
    // The clock must not jump over a command that has yet to run.
    this.#clockController.traffic++;
    if (this.#isDue || this.#isClosed) return;
    this.#isDue = true;
    // Run the batch in a microtask, because a node may call this while it runs a command.
    queueMicrotask(() => this.#runBatch());
  }

  /** Runs the commands of the batch that have arrived. @returns whether the batch is complete. */
  #runArrived(): boolean {
    const { connection } = this;
    const { senders, unit } = this.#shared;
    senders?.catchUp();
    const end = senders?.endOf(unit, this.#origin, this.#start.at) ?? null;
    while (connection.head !== undefined && (end === null || this.#requestBytes < end))
      this.#run(connection.head);
    if (end === null || connection.isOver) return true;
    if (Number.isFinite(end)) this.#isOverdue = false;
    if (connection.receivedBytes >= end) return true;
    this.#isOverdue ||= realMonotonicMs() - this.#start.ms > LONGEST_BURST_MS;
    return this.#isOverdue;
  }

  #runBatch(): void {
    if (this.#output === null) {
      this.#batch++;
      this.#output = [];
      this.#start = { at: this.#requestBytes, ms: realMonotonicMs() };
    }
    if (this.#runArrived()) {
      this.#endBatch();
      return;
    }
    // Wait for the rest of the batch. That delays nothing, because the client reads no reply while it is
    // still sending.
    this.#clockController.traffic++;
    void nextLoopTurn().then(() => this.#runBatch());
  }

  #endBatch(): void {
    const { connection } = this;
    const { listener, running } = this.#shared;
    connection.flush();
    const [output, writes] = [this.#output ?? [], this.#writes];
    this.#output = null;
    this.#writes = [];
    this.#reads = [];
    if (connection.isMuted) {
      connection.end('end');
      listener.onLost?.(writes, this.#shared.connections);
    } else if (output.length > 0) this.#clockController.input(() => this.#send(output));
    this.#isDue = false;
    this.#shared.hasUnseenCommands ||= connection.hidesCommands;
    connection.passUnpairedInput();
    if (connection.head !== undefined) this.#wake();
    if (!connection.isOver) return;
    this.#isClosed = true;
    running.delete(connection.address);
    connection.close();
  }

  #send(output: readonly (ByteString | Uint8Array)[]): void {
    if (output.every((piece) => typeof piece === 'string' && piece.length < JOINED_BYTES))
      this.#client.write(output.join(''));
    else for (const piece of output) this.#client.write(piece);
  }

  #noteRead(read: ProxiedRead, frame: ReplyFrame): void {
    const { keys, name } = read.facts;
    read.frame = frame;
    // WATCH does not count as a read: it returns no data, and must really run again on a new connection.
    if (this.#output === null || keys.length === 0 || name === 'WATCH') return;
    if (this.#reads.push(read) > MAX_READS) this.#reads.shift();
  }

  #claimReads(write: ProxiedWrite): void {
    write.reads = this.#reads.filter(({ facts }) => isReadAffectedBy(facts, write));
    if (write.reads.length === 0) return;
    write.isBlind = false;
    this.#reads = this.#reads.filter((read) => !write.reads.includes(read));
  }

  #run({ facts, bytes }: InterceptedRequest): void {
    const { connection } = this;
    const { listener, running, secrets, observe, portUses } = this.#shared;
    const requestAt = this.#requestBytes;
    if (requestAt === 0) portUses.set(this.#origin.port, this.#origin.nthOfPort + 1);
    this.#requestBytes += bytes.reduce((sum, { length }) => sum + length, 0);
    const kind = `${commandFamilyOf(facts.name)} ${facts.script}`.trim();
    if (facts.name === 'MULTI') this.#queued.clear();
    if (facts.role === 'queued') this.#queued.add(kind);
    if (facts.role === 'queued' || facts.name === 'MULTI' || !connection.node.isRunning) {
      connection.send(() => undefined);
      return;
    }
    const read: ProxiedRead = { facts, connection: connection.number, frame: [] };
    const earlier = listener.beforeRead?.(read);
    if (earlier !== undefined) connection.skipHead(earlier);
    if (!facts.mayWrite) {
      connection.send((frame) => this.#noteRead(read, frame));
      return;
    }
    const kinds = facts.name === 'EXEC' ? ['EXEC', ...this.#queued].join() : kind;
    const refused = facts.name === 'EVAL' ? this.#refused.get(scriptCallOf(facts)) : undefined;
    const write: ProxiedWrite = {
      ...facts,
      kind: kinds,
      connection: connection.number,
      position: { ...this.#origin, requestAt, replyAt: -1, batch: this.#batch, refused },
      atMs: this.#clockController.clock.nowMs(),
      reply: null,
      frame: [],
      errorCode: null,
      calls: [],
      reads: [],
      isBlind: !/EVAL|FCALL/.test(kinds),
    };
    const given = listener.beforeRun?.(write);
    if (given !== undefined) connection.skipHead(given);
    running.set(connection.address, write);
    connection.node.process.node.executor.observer = observe;
    connection.send((frame) => {
      running.delete(connection.address);
      connection.flush();
      write.position.replyAt = this.#replyBytes;
      write.frame = frame;
      write.reply = replyFrameText(frame, secrets);
      write.errorCode = /^-(\w+)/.exec(replyPrefix(frame, 20))?.[1] ?? null;
      if (write.errorCode === 'NOSCRIPT') this.#refused.set(scriptCallOf(facts), write.position);
      if (hasChangedData(write)) this.#claimReads(write);
      else this.#noteRead(read, frame);
      if (listener.afterRun(write)) connection.isMuted = true;
      // Add the write to the current batch. A blocking command is answered outside of any batch, and is added
      // only if its reply is dropped.
      if (this.#output !== null || connection.isMuted) this.#writes.push(write);
    });
  }
}
