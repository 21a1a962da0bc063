/**
 * The latest writes of clients, kept as cheaply as can be: most are never looked at again, and an object for each, which
 * outlives several garbage collections, costs about as much as to run the command.
 */

import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { Session } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Line, Place, Position } from './lineage.js';

export interface Write extends Place {
  readonly node: TestNode;
  readonly session: Session;
  readonly command: KnownCommand;
  readonly argv: readonly ByteString[];
  readonly db: number;
  readonly atMs: number;
}

const PAGE_LENGTH = 512;
/** For the arguments of all writes that are kept. */
export const MAX_WRITE_BYTES = 32_000_000;
/** A page of large writes is closed early. */
const PAGE_BYTES = 400_000;

/** What writes that follow each other mostly share. */
type Origin = Pick<Write, 'node' | 'session' | 'command' | 'db' | 'line'>;

/** Consecutive writes, stored in columns. */
class Page {
  readonly #origins: Origin[] = [];
  readonly #originOf = new Uint16Array(PAGE_LENGTH);
  readonly #times = new Float64Array(PAGE_LENGTH);
  readonly #offsets = new Float64Array(PAGE_LENGTH);
  readonly #sequences = new Float64Array(PAGE_LENGTH);
  /** One string when the page is full: nothing in it has to be followed by the garbage collector. */
  #argvs: (readonly ByteString[])[] | string = [];
  bytes = 0;

  get isFull(): boolean {
    return typeof this.#argvs === 'string';
  }

  add(
    node: TestNode,
    line: Line & Position,
    session: Session,
    command: KnownCommand,
    argv: readonly ByteString[],
    atMs: number,
  ): void {
    if (typeof this.#argvs === 'string') return;
    const index = this.#argvs.push(argv) - 1;
    const last = this.#origins.at(-1);
    if (
      last?.session !== session ||
      last.command !== command ||
      last.db !== session.dbIndex ||
      last.line !== line
    ) {
      this.#origins.push({ node, session, command, db: session.dbIndex, line });
    }
    this.#originOf[index] = this.#origins.length - 1;
    this.#times[index] = atMs;
    this.#offsets[index] = line.offset;
    this.#sequences[index] = line.sequence;
    for (const { length } of argv) this.bytes += length + 3;
    if (index === PAGE_LENGTH - 1 || this.bytes > PAGE_BYTES) this.#argvs = JSON.stringify(this.#argvs);
  }

  writes(): Write[] {
    const argvs: (readonly ByteString[])[] =
      typeof this.#argvs === 'string' ? JSON.parse(this.#argvs) : this.#argvs;
    return argvs.map((argv, index) => {
      const origin = this.#origins[this.#originOf[index] as number] as Origin;
      return {
        ...origin,
        argv,
        atMs: this.#times[index] as number,
        sequence: this.#sequences[index] as number,
        offset: this.#offsets[index] as number,
      };
    });
  }
}

export class RecentWrites {
  readonly #limit: number;
  #pages: Page[] = [];
  #last: Page | null = null;

  /** @param limit how many are kept, roughly. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  get #count(): number {
    return this.#pages.length * PAGE_LENGTH;
  }

  /** @param line with the position of this write. */
  add(
    node: TestNode,
    line: Line & Position,
    session: Session,
    command: KnownCommand,
    argv: readonly ByteString[],
    atMs: number,
  ): void {
    if (this.#last === null || this.#last.isFull) {
      this.#last = new Page();
      this.#pages.push(this.#last);
      while (this.#count > this.#limit || this.#bytes > MAX_WRITE_BYTES) this.#pages.shift();
    }
    this.#last.add(node, line, session, command, argv, atMs);
  }

  get #bytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Oldest first. */
  all(): Write[] {
    return this.#pages.flatMap((page) => page.writes());
  }

  clear(): void {
    this.#pages = [];
    this.#last = null;
  }
}
