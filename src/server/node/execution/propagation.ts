/**
 * Collects the changes of one command, transaction or script, and propagates them when it ends, usually in
 * MULTI if there are several (propagatePendingCommands in server.c).
 */
import type { ByteString } from '../../resp/byte-string.js';

/** Where a command is propagated: to the replicas, the AOF, or both. */
export type PropagationTarget = 'all' | 'replicas' | 'aof';

export type PropagationSink = (
  dbIndex: number,
  argv: readonly ByteString[],
  target: PropagationTarget,
) => void;

const MULTI: readonly ByteString[] = ['MULTI'];
const EXEC: readonly ByteString[] = ['EXEC'];

interface Propagated {
  readonly dbIndex: number;
  readonly argv: readonly ByteString[];
  readonly target: PropagationTarget;
}

export class Propagation {
  /** Redis 7.0 sends a transaction's SELECT before MULTI, and later releases after it. */
  selectsBeforeMulti = false;
  readonly #sink: PropagationSink;
  // Most executions propagate one command, which is stored without a list.
  #firstDbIndex = 0;
  #firstArgv: readonly ByteString[] | null = null;
  #firstTarget: PropagationTarget = 'all';
  #others: Propagated[] = [];
  #depth = 0;
  /** True while leave() propagates the collected changes. */
  isOfExecution = false;

  /** @param sink takes each command in order; a dbIndex of -1 means that no SELECT may come before it. */
  constructor(sink: PropagationSink) {
    this.#sink = sink;
  }

  /** How many commands are running inside each other: 2 for a command inside EXEC. */
  get depth(): number {
    return this.#depth;
  }

  enter(): void {
    this.#depth++;
  }

  /** @param wraps false to propagate without MULTI (CMD_TOUCHES_ARBITRARY_KEYS in server.h). */
  leave(wraps: boolean): void {
    this.#depth--;
    if (this.#depth > 0 || this.#firstArgv === null) return;
    this.isOfExecution = true;
    this.#flush(this.#firstArgv, wraps);
    this.isOfExecution = false;
  }

  /** Queues a command. Outside enter() and leave(), as when the cron expires keys, it is propagated at once. */
  add(dbIndex: number, argv: readonly ByteString[], target: PropagationTarget = 'all'): void {
    if (this.#depth === 0) {
      this.#sink(dbIndex, argv, target);
    } else if (this.#firstArgv === null) {
      this.#firstDbIndex = dbIndex;
      this.#firstArgv = argv;
      this.#firstTarget = target;
    } else {
      this.#others.push({ dbIndex, argv, target });
    }
  }

  #flush(firstArgv: readonly ByteString[], wraps: boolean): void {
    const firstDbIndex = this.#firstDbIndex;
    this.#firstArgv = null;
    if (this.#others.length === 0) {
      this.#sink(firstDbIndex, firstArgv, this.#firstTarget);
      return;
    }
    const others = this.#others;
    this.#others = [];
    if (wraps) this.#sink(this.selectsBeforeMulti ? firstDbIndex : -1, MULTI, 'all');
    this.#sink(firstDbIndex, firstArgv, this.#firstTarget);
    for (const { dbIndex, argv, target } of others) this.#sink(dbIndex, argv, target);
    if (wraps) this.#sink(-1, EXEC, 'all');
  }
}
