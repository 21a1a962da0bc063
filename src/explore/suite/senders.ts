/** Reads what note-senders.ts has written, and tells the application's commands from those of its tests. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { PRELOAD_PATH } from '../../interception/processes/preload.js';
import { isClientFile, isClientOrDependencyFile } from '../../runtime/client-files.js';
import { packagesWithRole } from '../../runtime/libraries.js';
import { fileAndLineOf, parseStack, type StackFrame, withLegacyFramesOnly } from '../stack-frames.js';
import type { SenderLogLine } from './note-senders.js';

const READ_BYTES = 65_536;
const PROMISES = packagesWithRole('promises');
/**
 * Matches the stack frame of a library that wraps EventEmitter's emit(). That library must not be taken for
 * the sender of the commands that a client sends when it has connected.
 */
const EMIT_OF_LIBRARY = /(\(node:events:.*)\n.*\bemit\]? \(.*node_modules.*/g;
const TEST_FOLDER = /(?:^|\/)(?:tests?|specs?|e2e|__(?:tests?|mocks|fixtures)__|test-(?:utils|helpers))\//;
const TEST_NAME =
  /(?:^|[/._-])(?:test|spec)s?\.\w+$|(?:^|\/)(?:test-|(?:vitest|jest)[.-]|setupTests\.)[^/]*$/;

/** Where a command and its reply are in the bytes of their connection. */
export interface BytePosition {
  /** The client's local port. */
  readonly port: number;
  readonly nthOfPort: number;
  readonly requestAt: number;
  replyAt: number;
  /** The number of the command's batch. The replies of one batch are sent together. */
  readonly batch: number;
  /** For an EVAL that follows a NOSCRIPT error, the position of the refused EVALSHA. */
  readonly refused?: BytePosition | undefined;
}

export interface CommandSender {
  /** The innermost stack frame in the project, or else the frame of the library that called the client. */
  readonly frame: StackFrame;
  readonly isTest: boolean;
  /** `file:line` of the test that has led to the call, if the stack reaches that far. */
  readonly test: string | null;
  /**
   * The frame that release 0.10 took for the sender, if it could not read the whole stack. It is null if that
   * release found no sender.
   */
  readonly misreadFrame?: StackFrame | null;
}

type Origin = Pick<BytePosition, 'port' | 'nthOfPort'>;

/**
 * How commands are batched: all that a client sends until it returns to its event loop (`burst`), or one
 * socket write.
 */
export type BatchUnit = 'burst' | 'write';

interface ConnectionNotes {
  readonly pauses: { readonly at: number }[];
  readonly writes: Extract<SenderLogLine, { kind: 'write' }>[];
  /** The stack id of the call that each reply settled, by the reply's byte offset. */
  readonly replies: Map<number, string>;
}

/** The frame's file path, relative to the working directory and with `/` on every system. */
export function relativeFileOf({ file }: StackFrame): string {
  return relative(process.cwd(), file).replaceAll(sep, '/');
}

export function isTestFile(file: string): boolean {
  return TEST_FOLDER.test(file) || TEST_NAME.test(file);
}

export class CommandSenders {
  readonly #senders = new Map<string, CommandSender | null>();
  /** The ids of the stack traces that have a frame in the promise library bluebird. */
  readonly #deferred = new Set<string>();
  /** For each stack, the client libraries that it passes through. */
  readonly #clients = new Map<string, readonly string[]>();
  /** The connections of each client port, oldest first, because a port can be reused. */
  readonly #byPort = new Map<number, ConnectionNotes[]>();
  readonly #file: string;
  readonly #buffer = Buffer.allocUnsafe(READ_BYTES);
  readonly #decoder = new StringDecoder();
  #readBytes = 0;
  #partOfLine = '';

  constructor(file: string) {
    this.#file = file;
    this.catchUp();
  }

  /**
   * Reads the lines appended to the notes file. A client process logs each write before it sends the bytes.
   */
  catchUp(): void {
    // The file can be missing, because the folder of a run is removed while its last connections close.
    if ((statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0) <= this.#readBytes) return;
    const file = openSync(this.#file, 'r');
    try {
      for (let count = READ_BYTES; count === READ_BYTES; this.#readBytes += count) {
        count = readSync(file, this.#buffer, 0, READ_BYTES, this.#readBytes);
        this.#add(this.#decoder.write(this.#buffer.subarray(0, count)));
      }
    } finally {
      closeSync(file);
    }
  }

  #add(text: string): void {
    const lines = (this.#partOfLine + text).split('\n');
    this.#partOfLine = lines.pop() as string;
    for (const line of lines) {
      const note = parse(line);
      if (note === null) continue;
      if (note.kind === 'stack') {
        this.#senders.set(note.id, senderIn(note.text));
        const frames = parseStack(note.text);
        const clients = frames.flatMap(({ file, library }) => (isClientFile(file) ? (library ?? []) : []));
        this.#clients.set(note.id, [...new Set(clients)]);
        if (frames.some(({ library }) => library === 'bluebird')) this.#deferred.add(note.id);
        continue;
      }
      const all = this.#byPort.get(note.port) ?? [];
      this.#byPort.set(note.port, all);
      if (note.kind === 'open') all.push({ pauses: [], writes: [], replies: new Map() });
      else if (note.kind === 'write') all.at(-1)?.writes.push(note);
      else if (note.kind === 'pause') all.at(-1)?.pauses.push(note);
      else all.at(-1)?.replies.set(note.at, note.stack);
    }
  }

  /** The code that sent a command. Null if no stack shows it, as for a program in another language. */
  of(position: BytePosition): CommandSender | null {
    const stack = this.#notesOf(position)?.replies.get(position.replyAt) ?? this.#writeOf(position)?.stack;
    const sender = this.#senders.get(stack ?? '') ?? null;
    if (position.refused === undefined) return sender;
    // Prefer the sender of the refused EVALSHA. When a client falls back to EVAL by itself, its stack lacks
    // the caller or has only the line of the `await`.
    const caller = this.of(position.refused);
    const isElsewhere = sender?.frame.library === null && sender.frame.file !== caller?.frame.file;
    return isElsewhere ? sender : (caller ?? sender);
  }

  /**
   * Whether the command was sent from a bluebird callback, as ioredis 2 and 3 do. Its promises keep no call
   * stack.
   */
  isDeferred(position: BytePosition): boolean {
    return this.#deferred.has(this.#writeOf(position)?.stack ?? '');
  }

  /**
   * The code that may have sent a command which has no reply yet: the caller of the socket write, and the
   * client calls that were pending then.
   */
  candidatesFor(position: BytePosition): CommandSender[] {
    const write = this.#writeOf(position);
    const stacks =
      write === undefined
        ? []
        : [write.stack, ...write.pending.filter((call) => this.#maySend(write.stack, call))];
    const own = stacks.flatMap((stack) => this.#senders.get(stack) ?? []);
    return position.refused === undefined ? own : [...this.candidatesFor(position.refused), ...own];
  }

  /**
   * The byte offset at which the batch that contains offset `at` ends. Infinity if the client is still
   * sending it, and null if the client process logged nothing about it.
   */
  endOf(unit: BatchUnit, origin: Origin, at: number): number | null {
    const { writes = [], pauses = [] } = this.#notesOf(origin) ?? {};
    const next = unit === 'write' ? writes[countUpTo(writes, at)] : undefined;
    const isSending = (writes.at(-1)?.at ?? -1) >= (pauses.at(-1)?.at ?? 0);
    return (next ?? pauses[countUpTo(pauses, at)])?.at ?? (isSending ? Number.POSITIVE_INFINITY : null);
  }

  /** Whether the client sent the second command before it had the reply to the first, as in a pipeline. */
  areTogether(first: BytePosition, second: BytePosition): boolean {
    if (first.port !== second.port || first.nthOfPort !== second.nthOfPort) return false;
    return first.batch === second.batch || (this.#writeOf(second)?.read ?? Number.NaN) <= first.replyAt;
  }

  /**
   * Whether a socket write can belong to a pending call, which requires the same client library. Another
   * library's call can stay pending forever once its reply is lost.
   */
  #maySend(write: string, call: string): boolean {
    const [writers, called] = [this.#clients.get(write) ?? [], this.#clients.get(call) ?? []];
    return writers.length === 0 || called.length === 0 || writers.some((one) => called.includes(one));
  }

  #notesOf({ port, nthOfPort }: Origin): ConnectionNotes | undefined {
    return this.#byPort.get(port)?.[nthOfPort];
  }

  #writeOf(position: BytePosition): ConnectionNotes['writes'][number] | undefined {
    const writes = this.#notesOf(position)?.writes ?? [];
    return writes[countUpTo(writes, position.requestAt) - 1];
  }
}

function countUpTo(notes: readonly { readonly at: number }[], at: number): number {
  let [low, high] = [0, notes.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((notes[middle]?.at as number) > at) high = middle;
    else low = middle + 1;
  }
  return low;
}

function parse(line: string): SenderLogLine | null {
  try {
    return JSON.parse(line) as SenderLogLine;
  } catch {
    // A process may have been killed in the middle of its line.
    return null;
  }
}

function senderIn(stack: string): CommandSender | null {
  const ownFolder = PRELOAD_PATH === null ? '\0' : dirname(PRELOAD_PATH) + sep;
  const frames = parseStack(stack.replace(EMIT_OF_LIBRARY, '$1')).filter(
    ({ file, library }) =>
      !file.startsWith(ownFolder) && !isClientOrDependencyFile(file) && !PROMISES.includes(library ?? ''),
  );
  const own = frames.filter(({ library }) => library === null);
  const frame = own[0] ?? frames[0];
  const test = own.find((one) => isTestFile(relativeFileOf(one)));
  if (frame === undefined) return null;
  const sender = { frame, isTest: frame === test, test: test === undefined ? null : fileAndLineOf(test) };
  const readable = withLegacyFramesOnly(stack);
  return readable === stack ? sender : { ...sender, misreadFrame: senderIn(readable)?.frame ?? null };
}
