/**
 * Analyses the commands of a run: finds the retries, and pairs each command with its counterpart in the run
 * without faults.
 */
import { commandSignatureOf, isTracedCommand, type RunTrace, type TracedCommand } from '../trace.js';
import { isRefused, lateRetriesIn, retriesIn } from './retries.js';

/** How many retries of one command are listed. Beyond these, only the last attempt is included. */
const MAX_ATTEMPTS = 16;

const histories = new WeakMap<RunTrace, CommandHistory>();

export function commandHistoryOf(run: RunTrace): CommandHistory {
  const history = histories.get(run) ?? new CommandHistory(run);
  histories.set(run, history);
  return history;
}

/** Whether a node has executed the command, whether or not the client knows. */
export function wasExecuted(one: TracedCommand): boolean {
  return one.reply !== null && !isRefused(one);
}

export class CommandHistory {
  /** The commands and pushes of the run, with each transaction represented by its EXEC. */
  readonly sent: readonly TracedCommand[];
  /**
   * The commands sent inside withFaults() that data nodes executed. Of retries, only the last that ran is
   * kept.
   */
  readonly effective: readonly TracedCommand[];
  /** For each retry, the attempt before it. */
  readonly earlier = new Map<TracedCommand, TracedCommand>();
  /** Maps an attempt of a command to its retry. */
  readonly retries = new Map<TracedCommand, TracedCommand>();
  /** The SHA1 of each script, also of those inside transactions. */
  readonly scripts: readonly string[];
  /** The history of the run without faults. Null in a replay. */
  readonly baseline: CommandHistory | null;
  readonly #positions: Map<unknown, number>;
  /** Maps a connection that was opened by a reconnect to the first connection of the same client. */
  readonly #clients = new Map<number, number>();
  /** Maps each retried attempt to the last attempt of the same command. */
  readonly #lastAttempts = new Map<TracedCommand, TracedCommand>();
  #counterparts: Map<TracedCommand, TracedCommand> | undefined;

  /** @param asReleased behave like release 0.3: ignore retries after withFaults() and beyond MAX_ATTEMPTS. */
  constructor(run: RunTrace, { asReleased = false } = {}) {
    this.#positions = new Map(run.entries.map((entry, position) => [entry, position]));
    this.baseline = run.baseline === null ? null : commandHistoryOf(run.baseline);
    this.sent = run.entries
      .filter(isTracedCommand)
      .filter(({ name, role }) => name !== 'MULTI' && role !== 'queued' && role !== 'timer');
    this.scripts = [...new Set(run.entries.filter(isTracedCommand).map(({ script }) => script))].filter(
      Boolean,
    );
    const during = this.sent.filter(
      ({ phase, role }) => phase === 'during' && role !== 'push' && role !== 'housekeeping',
    );
    const usual = this.baseline?.effective ?? null;
    const positionOf = (one: TracedCommand): number => this.positionOf(one);
    const inside = [...retriesIn(run, during, usual, positionOf)];
    const retried = new Set(inside.map(({ first }) => first));
    const open = asReleased ? [] : during.filter((one) => !retried.has(one));
    const late = lateRetriesIn(run, open, positionOf);
    for (const { first, retry, isOnNewConnection } of [...inside, ...late]) {
      this.earlier.set(retry, first);
      this.retries.set(first, retry);
      if (isOnNewConnection) this.#clients.set(retry.connection, this.clientOf(first));
    }
    for (const one of asReleased ? [] : during.toReversed()) {
      const retry = this.retries.get(one);
      if (retry !== undefined) this.#lastAttempts.set(one, this.#lastAttempts.get(retry) ?? retry);
    }
    this.effective = [...during, ...late.map(({ retry }) => retry)].filter(
      (one) =>
        wasExecuted(one) && !one.isOnSentinel && !one.isPassive && !this.attemptsAfter(one).some(wasExecuted),
    );
  }

  /** The index of the command in `RunTrace.entries`, or -1. */
  positionOf(one: TracedCommand): number {
    return this.#positions.get(one) ?? -1;
  }

  /**
   * Identifies the command's client by the number of its first connection, as far as retries reveal
   * reconnects.
   */
  clientOf({ connection }: TracedCommand): number {
    return this.#clients.get(connection) ?? connection;
  }

  attemptsAfter(one: TracedCommand): TracedCommand[] {
    const later: TracedCommand[] = [];
    for (
      let next = this.retries.get(one);
      next !== undefined && later.length < MAX_ATTEMPTS;
      next = this.retries.get(next)
    )
      later.push(next);
    const last = this.#lastAttempts.get(one);
    return last === undefined || last === later.at(-1) ? later : [...later, last];
  }

  /**
   * The matching command in the run without faults: one with the same arguments, or else with the same name
   * and key.
   */
  counterpartOf(one: TracedCommand): TracedCommand | undefined {
    this.#counterparts ??= this.#pair();
    return this.#counterparts.get(one);
  }

  #pair(): Map<TracedCommand, TracedCommand> {
    const pairs = new Map<TracedCommand, TracedCommand>();
    let others = this.baseline?.effective ?? [];
    for (const keyOf of [({ fingerprint }: TracedCommand) => fingerprint, commandSignatureOf]) {
      const waiting = groupedBy(others.toReversed(), keyOf);
      for (const one of this.effective) {
        const other = pairs.has(one) ? undefined : waiting.get(keyOf(one))?.pop();
        if (other !== undefined) pairs.set(one, other);
      }
      const paired = new Set(pairs.values());
      others = others.filter((other) => !paired.has(other));
    }
    return pairs;
  }
}

export function groupedBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) if (!groups.get(keyOf(item))?.push(item)) groups.set(keyOf(item), [item]);
  return groups;
}
