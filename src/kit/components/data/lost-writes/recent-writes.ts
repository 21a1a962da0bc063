/**
 * Stores the latest writes of clients compactly, because most are never read again. One object per write
 * would survive several garbage collections, which costs about as much as running the command.
 */

import type { KnownCommand } from '../../../../server/commands/known-command.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import type { RecordedWrite, ScriptStep } from './recorded-write.js';

const PAGE_LENGTH = 512;
/** The size limit for the arguments of all recorded writes together. */
export const MAX_WRITE_BYTES = 32_000_000;
/** The size at which a page is closed, even if it has fewer than PAGE_LENGTH writes. */
const PAGE_BYTES = 400_000;
/** The estimated size of one recorded command of a script, without its arguments. */
const STEP_BYTES = 20;

/** The fields that consecutive writes usually share, and that are therefore stored once. */
type Origin = Pick<RecordedWrite, 'node' | 'session' | 'command' | 'db' | 'line'>;

/** A script's write with the name of its command instead of the object, so that it can be stored as JSON. */
type PlainStep = readonly [
  name: string,
  db: number,
  created: boolean,
  argv: readonly ByteString[],
  taken: readonly ByteString[],
];

interface Texts {
  readonly argvs: (readonly ByteString[])[];
  /** The writes of each script, by the script's index in `argvs`. */
  readonly steps: Record<number, readonly PlainStep[]>;
  /** The elements that each pop command returned, by the command's index in `argvs`. */
  readonly popped: Record<number, readonly ByteString[]>;
}

/** Consecutive writes, stored in columns. */
class Page {
  readonly #origins: Origin[] = [];
  readonly #originOf = new Uint16Array(PAGE_LENGTH);
  readonly #times = new Float64Array(PAGE_LENGTH);
  readonly #offsets = new Float64Array(PAGE_LENGTH);
  readonly #sequences = new Float64Array(PAGE_LENGTH);
  readonly #replies = new Float64Array(PAGE_LENGTH);
  readonly #created = new Uint8Array(PAGE_LENGTH);
  readonly #stepCommands = new Map<string, KnownCommand>();
  /**
   * The strings of the page's writes. A full page stores them as one JSON string, which the garbage collector
   * need not traverse.
   */
  #texts: Texts | string = { argvs: [], steps: {}, popped: {} };
  #length = 0;
  bytes = 0;

  get isFull(): boolean {
    return typeof this.#texts === 'string';
  }

  add(write: RecordedWrite): void {
    if (typeof this.#texts === 'string') return;
    const { node, session, command, db, line, argv, steps, popped } = write;
    const index = this.#length++;
    this.#texts.argvs.push(this.#counted(argv));
    if (steps !== null) this.#texts.steps[index] = steps.map((step) => this.#plain(step));
    if (popped !== undefined) this.#texts.popped[index] = this.#counted(popped);
    const last = this.#origins.at(-1);
    if (last?.session !== session || last.command !== command || last.db !== db || last.line !== line)
      this.#origins.push({ node, session, command, db, line });
    this.#originOf[index] = this.#origins.length - 1;
    this.#times[index] = write.atMs;
    this.#offsets[index] = write.offset;
    this.#sequences[index] = write.sequence;
    this.#replies[index] = write.replyAt;
    this.#created[index] = Number(write.created);
    if (this.#length === PAGE_LENGTH || this.bytes > PAGE_BYTES) this.#texts = JSON.stringify(this.#texts);
  }

  writes(): RecordedWrite[] {
    const { argvs, steps, popped }: Texts =
      typeof this.#texts === 'string' ? JSON.parse(this.#texts) : this.#texts;
    return argvs.map((argv, index) => {
      const { node, session, command, db, line } = this.#origins[this.#originOf[index] as number] as Origin;
      return {
        node,
        session,
        command,
        db,
        line,
        argv,
        atMs: this.#times[index] as number,
        sequence: this.#sequences[index] as number,
        offset: this.#offsets[index] as number,
        replyAt: this.#replies[index] as number,
        created: this.#created[index] === 1,
        popped: popped[index],
        steps: steps[index]?.map((step) => this.#whole(step)) ?? null,
      };
    });
  }

  #counted(argv: readonly ByteString[]): readonly ByteString[] {
    for (const { length } of argv) this.bytes += length + 3;
    return argv;
  }

  #plain({ command, db, created, argv, taken }: ScriptStep): PlainStep {
    this.#stepCommands.set(command.fullName, command);
    this.bytes += STEP_BYTES;
    return [command.fullName, db, created, this.#counted(argv), this.#counted(taken)];
  }

  #whole([name, db, created, argv, taken]: PlainStep): ScriptStep {
    return { command: this.#stepCommands.get(name) as KnownCommand, db, created, argv, taken };
  }
}

export class RecentWrites {
  readonly #limit: number;
  #pages: Page[] = [];
  #last: Page | null = null;

  /** @param limit the approximate number of writes to keep. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get #count(): number {
    return this.#pages.length * PAGE_LENGTH;
  }

  add(write: RecordedWrite): void {
    if (this.#last === null || this.#last.isFull) {
      this.#last = new Page();
      this.#pages.push(this.#last);
      while (this.#count > this.#limit || this.#bytes > MAX_WRITE_BYTES) this.#pages.shift();
    }
    this.#last.add(write);
  }

  get #bytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Returns the recorded writes, oldest first. */
  all(): RecordedWrite[] {
    return this.#pages.flatMap((page) => page.writes());
  }

  clear(): void {
    this.#pages = [];
    this.#last = null;
  }
}
