/** Reads what note-senders.ts has written, and tells the application's commands from those of its tests. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { dirname, relative, sep } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { isClientFile, isPartOfClient } from '../../../runtime/client-files.js';
import { packagesWith } from '../../../runtime/libraries.js';
import { PRELOAD } from '../../processes/preload.js';
import { type Frame, framesOf, placeOf } from '../stack-frames.js';
import type { SenderNote } from './note-senders.js';

const READ_BYTES = 65_536;
const PROMISES = packagesWith('promises');
/** A library that wraps emit() is on the stack of what a client sends once it has connected, but has not called the client. */
const EMIT_OF_LIBRARY = /(\(node:events:.*)\n.*\bemit\]? \(.*node_modules.*/g;
const TEST_FOLDER = /(?:^|\/)(?:tests?|specs?|e2e|__(?:tests?|mocks|fixtures)__|test-(?:utils|helpers))\//;
const TEST_NAME =
  /(?:^|[/._-])(?:test|spec)s?\.\w+$|(?:^|\/)(?:test-|(?:vitest|jest)[.-]|setupTests\.)[^/]*$/;

/** Where a command and its reply are in the bytes of their connection. */
export interface Position {
  /** The client's end. */
  readonly port: number;
  readonly nthOfPort: number;
  readonly requestAt: number;
  replyAt: number;
  /** Equal for commands whose replies leave together. */
  readonly batch: number;
  /** The command that got NOSCRIPT, if this one brings its script. */
  readonly refused?: Position | undefined;
}

export interface Sender {
  /** The innermost line of the project, or without one the library that called the client. */
  readonly frame: Frame;
  readonly isTest: boolean;
  /** `file:line` of the test that has led to the call, if the stack reaches that far. */
  readonly test: string | null;
}

type Origin = Pick<Position, 'port' | 'nthOfPort'>;

/** What a client sends at once: all until it returns to its event loop, or one write to its socket. */
export type Unit = 'burst' | 'write';

interface Conversation {
  readonly pauses: { readonly at: number }[];
  readonly writes: Extract<SenderNote, { kind: 'write' }>[];
  /** The ids of stacks, by the first byte of the reply. */
  readonly replies: Map<number, string>;
}

/** Relative to the working directory, and the same on every system. */
export function fileOf({ file }: Frame): string {
  return relative(process.cwd(), file).replaceAll(sep, '/');
}

export function isTestFile(file: string): boolean {
  return TEST_FOLDER.test(file) || TEST_NAME.test(file);
}

export class Senders {
  readonly #senders = new Map<string, Sender | null>();
  /** The stacks that pass through bluebird. */
  readonly #deferred = new Set<string>();
  /** For each stack, the client libraries that it passes through. */
  readonly #clients = new Map<string, readonly string[]>();
  /** A port can be used again. */
  readonly #byPort = new Map<number, Conversation[]>();
  readonly #file: string;
  readonly #buffer = Buffer.allocUnsafe(READ_BYTES);
  readonly #decoder = new StringDecoder();
  #readBytes = 0;
  #partOfLine = '';

  constructor(file: string) {
    this.#file = file;
    this.catchUp();
  }

  /** Reads the new notes. A write is noted before its bytes leave. */
  catchUp(): void {
    // The folder of a run is removed while its last connections close.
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
        const frames = framesOf(note.text);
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

  /** Null if no stack shows it, as for a program in another language. */
  of(position: Position): Sender | null {
    const stack =
      this.#conversationOf(position)?.replies.get(position.replyAt) ?? this.#writeOf(position)?.stack;
    const sender = this.#senders.get(stack ?? '') ?? null;
    if (position.refused === undefined) return sender;
    // A client that answers NOSCRIPT by itself no longer has its caller on the stack, or has only the line of the `await`.
    const caller = this.of(position.refused);
    const isElsewhere = sender?.frame.library === null && sender.frame.file !== caller?.frame.file;
    return isElsewhere ? sender : (caller ?? sender);
  }

  /** ioredis 2 and 3 send some commands from a callback of bluebird, whose promises keep no stack of their call. */
  isDeferred(position: Position): boolean {
    return this.#deferred.has(this.#writeOf(position)?.stack ?? '');
  }

  /** The code that may have sent a command which has no reply yet: that which wrote it, and the calls that were waiting then. */
  candidatesFor(position: Position): Sender[] {
    const write = this.#writeOf(position);
    const stacks =
      write === undefined
        ? []
        : [write.stack, ...write.pending.filter((call) => this.#maySend(write.stack, call))];
    const own = stacks.flatMap((stack) => this.#senders.get(stack) ?? []);
    return position.refused === undefined ? own : [...this.candidatesFor(position.refused), ...own];
  }

  /** Where the unit with that byte ends. Infinity: the client is still sending it. Null: there are no notes on it. */
  endOf(unit: Unit, origin: Origin, at: number): number | null {
    const { writes = [], pauses = [] } = this.#conversationOf(origin) ?? {};
    const next = unit === 'write' ? writes[countUpTo(writes, at)] : undefined;
    const isSending = (writes.at(-1)?.at ?? -1) >= (pauses.at(-1)?.at ?? 0);
    return (next ?? pauses[countUpTo(pauses, at)])?.at ?? (isSending ? Number.POSITIVE_INFINITY : null);
  }

  /** Whether the client sent the second command before it had the reply to the first, as in a pipeline. */
  areTogether(first: Position, second: Position): boolean {
    if (first.port !== second.port || first.nthOfPort !== second.nthOfPort) return false;
    return first.batch === second.batch || (this.#writeOf(second)?.read ?? Number.NaN) <= first.replyAt;
  }

  /** A client sends no call of another library. Such a call can wait for good once its reply is lost. */
  #maySend(write: string, call: string): boolean {
    const [writers, called] = [this.#clients.get(write) ?? [], this.#clients.get(call) ?? []];
    return writers.length === 0 || called.length === 0 || writers.some((one) => called.includes(one));
  }

  #conversationOf({ port, nthOfPort }: Origin): Conversation | undefined {
    return this.#byPort.get(port)?.[nthOfPort];
  }

  #writeOf(position: Position): Conversation['writes'][number] | undefined {
    const writes = this.#conversationOf(position)?.writes ?? [];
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

function parse(line: string): SenderNote | null {
  try {
    return JSON.parse(line) as SenderNote;
  } catch {
    // A process may have been killed in the middle of its line.
    return null;
  }
}

function senderIn(stack: string): Sender | null {
  const ownFolder = PRELOAD === null ? '\0' : dirname(PRELOAD) + sep;
  const frames = framesOf(stack.replace(EMIT_OF_LIBRARY, '$1')).filter(
    ({ file, library }) =>
      !file.startsWith(ownFolder) && !isPartOfClient(file) && !PROMISES.includes(library ?? ''),
  );
  const own = frames.filter(({ library }) => library === null);
  const frame = own[0] ?? frames[0];
  const test = own.find((one) => isTestFile(fileOf(one)));
  if (frame === undefined) return null;
  return { frame, isTest: frame === test, test: test === undefined ? null : placeOf(test) };
}
