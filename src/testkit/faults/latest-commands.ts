/** What clients sent to one node last, with all its words. Every command comes by here: nothing is looked at before somebody asks. */
import type { Session } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import { truncateArguments } from '../events/truncation.js';

/** Commands of a node that are kept. */
const KEPT = 64;
/** Letters from which on it is worth the time to see what can be left out. */
const LONG = 2000;

export interface LatestCommand {
  readonly session: Session;
  readonly argv: readonly ByteString[];
  /** Virtual time, Unix milliseconds. */
  readonly atMs: number;
}

export class LatestCommands {
  readonly #sessions: Session[] = [];
  readonly #argvs: (readonly ByteString[])[] = [];
  readonly #times: number[] = [];
  #count = 0;

  add(session: Session, argv: readonly ByteString[]): void {
    const place = this.#count++ % KEPT;
    this.#sessions[place] = session;
    let letters = 0;
    for (const { length } of argv) letters += length + 1;
    this.#argvs[place] = letters > LONG ? truncateArguments(argv) : argv;
    this.#times[place] = session.lastInteractionMs;
  }

  /** Oldest first. */
  get list(): readonly LatestCommand[] {
    const { length } = this.#argvs;
    return Array.from({ length }, (_, index) => {
      const place = (this.#count + index) % length;
      return {
        session: this.#sessions[place] as Session,
        argv: this.#argvs[place] as readonly ByteString[],
        atMs: this.#times[place] as number,
      };
    });
  }

  clear(): void {
    for (const list of [this.#sessions, this.#argvs, this.#times]) list.length = 0;
    this.#count = 0;
  }
}
