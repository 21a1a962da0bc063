/**
 * Runs in each process of the test command, and notes which code sends each Redis command. As in
 * run/source-lines.ts, the promise that a reply settles has the stack of its call. For a client with
 * callbacks, the stack of the socket write is used instead.
 */
import { openSync, writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { threadId } from 'node:worker_threads';
import { startsWithRedisCommand } from '../../interception/guard/clients.js';
import type { joinRouter } from '../../interception/routing/router.js';
import { type CallSites, captureCallSites, stackOf } from '../../runtime/call-sites.js';
import { POSSIBLE_CLIENT_PATH } from '../../runtime/client-files.js';
import { splitData, tapSocket } from '../../runtime/net/socket-tap.js';
import { ReplyDecoder } from '../../server/resp/reply-decoder.js';
import { ClientCallStacks, STACK_TRACE_LIMIT } from './client-calls.js';

// Keep references to the original functions, because a test may mock them.
const [write, { stringify }, { nextTick }, enqueue] = [writeSync, JSON, process, queueMicrotask];
/** Limits the size of the notes file of a process that sends commands in an endless loop. */
const MAX_NOTES = 750_000;
const MAX_CALLERS = 100;

/**
 * A line of the notes file. `port` is the client's end of a connection, `at` and `read` count its bytes, and
 * `stack` is an id.
 */
export type SenderLogLine =
  | { readonly kind: 'stack'; readonly id: string; readonly text: string }
  | { readonly kind: 'open'; readonly port: number }
  | {
      readonly kind: 'write';
      readonly port: number;
      readonly at: number;
      readonly read: number;
      readonly stack: string;
      /** The stacks of the calls that wait for a reply. */
      readonly pending: readonly string[];
    }
  /** The end of a burst: the writes that a process makes before it returns to its event loop. */
  | { readonly kind: 'pause'; readonly port: number; readonly at: number }
  | { readonly kind: 'reply'; readonly port: number; readonly at: number; readonly stack: string };

/**
 * Starts to log the stack of each Redis command to `file`. The functions are passed in, because this file is
 * built with its own copy of all that it imports.
 */
export function noteSenders(
  file: string,
  join: typeof joinRouter,
  whenLoaded: (files: RegExp, listener: () => void) => void,
): void {
  const notes = new Notes(file);
  whenLoaded(POSSIBLE_CLIENT_PATH, () => notes.calls.watch());
  const follow = (socket: Socket): void => {
    const tracer = new SocketTracer(socket, notes);
    tapSocket(socket, (direction, bytes) => {
      if (direction === 'requests') tracer.onWrite(bytes);
    });
    splitData(socket, (chunk, emit) => tracer.onData(chunk, emit));
  };
  join({
    isLast: true,
    rulesFor: () => [],
    onRealConnection: follow,
    onTlsAround: (_, secure) => follow(secure),
  });
}

class Notes {
  readonly calls = new ClientCallStacks();
  readonly #file: number;
  readonly #ids = new Map<string, string>();
  #count = 0;

  constructor(file: string) {
    this.#file = openSync(file, 'a');
  }

  add(note: SenderLogLine): void {
    if (this.#count++ < MAX_NOTES) write(this.#file, `${stringify(note)}\n`);
  }

  idOf(sites: CallSites): string {
    const key = sites.map((site) => `${site.getFileName()}:${site.getPosition()}`).join();
    let id = this.#ids.get(key);
    if (id === undefined) {
      id = `${process.pid}-${threadId}-${this.#ids.size}`;
      this.#ids.set(key, id);
      this.add({ kind: 'stack', id, text: stackOf(sites) });
    }
    return id;
  }
}

class SocketTracer {
  readonly #socket: Socket;
  readonly #notes: Notes;
  /** The byte offsets at which the decoded, undelivered replies end. */
  readonly #ends: number[] = [];
  readonly #decoder = new ReplyDecoder((frame) => {
    this.#decoded += frame.reduce((sum, { length }) => sum + length, 0);
    this.#ends.push(this.#decoded);
  });
  /** Whether the socket carries Redis commands. Null until the first write. */
  #isRedis: boolean | null = null;
  #isInBurst = false;
  #port = 0;
  #written = 0;
  #read = 0;
  #decoded = 0;
  #replyAt = 0;

  constructor(socket: Socket, notes: Notes) {
    this.#socket = socket;
    this.#notes = notes;
  }

  onWrite(bytes: Uint8Array): void {
    const [at, notes] = [this.#written, this.#notes];
    this.#isRedis ??= startsWithRedisCommand(bytes);
    if (!this.#isRedis) return;
    if (at === 0) {
      // Start watching here at the latest, because whenLoaded() does not report a client that is an ES
      // module.
      notes.calls.watch();
      this.#port = this.#socket.localPort ?? 0;
      notes.add({ kind: 'open', port: this.#port });
    }
    this.#written += bytes.byteLength;
    const stack = notes.idOf(captureCallSites(this.onWrite, STACK_TRACE_LIMIT));
    const pending = notes.calls.pending((sites) => notes.idOf(sites)).slice(-MAX_CALLERS);
    notes.add({ kind: 'write', port: this.#port, at, read: this.#read, stack, pending });
    if (this.#isInBurst) return;
    this.#isInBurst = true;
    // Log the end of this burst of socket writes once all pending microtasks have run. A nextTick() callback
    // that is queued from a microtask runs at exactly that point.
    enqueue(() => nextTick(() => this.#pause()));
  }

  #pause(): void {
    this.#isInBurst = false;
    this.#notes.add({ kind: 'pause', port: this.#port, at: this.#written });
  }

  onData(chunk: Buffer, deliver: (piece: Buffer) => void): void {
    if (this.#isRedis !== true) {
      deliver(chunk);
      return;
    }
    const start = this.#read;
    this.#decoder.push(chunk.toString('latin1'));
    for (const end of this.#ends.splice(0)) {
      const [at, piece] = [this.#replyAt, chunk.subarray(this.#read - start, end - start)];
      this.#read = end;
      this.#replyAt = end;
      const call = this.#notes.calls.settledBy(() => deliver(piece));
      if (call !== undefined)
        this.#notes.add({ kind: 'reply', port: this.#port, at, stack: this.#notes.idOf(call) });
    }
    const rest = chunk.subarray(this.#read - start);
    this.#read += rest.length;
    if (rest.length > 0) deliver(rest);
  }
}
