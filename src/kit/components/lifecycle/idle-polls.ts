/**
 * Recognises idle polls: commands with which a job queue's worker asks for due jobs, and finds none.
 *
 * A rollback repeats the commands that ran during an `afterAll` hook on the saved data. A poll among them
 * carries the last test's date. Repeated unchanged, it would take a job that is not yet due in the saved
 * data, and no worker would receive that job.
 */
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { HookCommand } from './hook-commands.js';

/**
 * How often a command must run within one test to count as a poll. A test may well call a cleanup once or
 * twice.
 */
const MIN_RUNS = 3;
/** The furthest that a number may be from the nodes' date to count as a timestamp. */
const YEAR_MS = 365 * 86_400_000;
/**
 * The offset of a poll's timestamp from the nodes' date varies by up to this much, because of rounding and
 * round trips.
 */
const TOLERANCE_MS = 1000;
/**
 * The longest argument that is compared in full. A longer one, such as a script, is identified by its length
 * to bound the memory.
 */
const LONGEST_WORD = 200;
/** A Unix time in seconds or milliseconds, also as the exclusive bound of a range of scores. */
const TIMESTAMP = /^(\(?)(\d{9,13}(?:\.\d+)?)$/;

interface Poll {
  /** How often the command has changed nothing, each time with a later timestamp. */
  runs: number;
  /** The timestamp argument with which the polling command was last sent. */
  latestMs: number;
  /** How far the timestamp is ahead of the nodes' date. It is negative for a cutoff in the past. */
  leadMs: number;
}

export class IdleQueuePolls {
  /** The known and the suspected polls, by the words before their first timestamp. */
  readonly #polls = new Map<string, Poll>();

  /**
   * Forgets the commands that ran too rarely in the last test to count as a job queue's polls. Commands that
   * already count as polls are kept, because a later test may be too short to recognise them again.
   */
  beginTest(nowMs: number): void {
    for (const [id, poll] of this.#polls)
      if (poll.runs < MIN_RUNS) this.#polls.delete(id);
      else poll.latestMs = Math.min(poll.latestMs, nowMs + poll.leadMs);
  }

  /** Counts a command that has changed nothing during a test. */
  count(command: HookCommand, nowMs: number): void {
    const first = firstTimestampOf(command, nowMs);
    if (first === null) return;
    const { id, ms } = first;
    const { runs = 0, latestMs = 0, leadMs = ms - nowMs } = this.#polls.get(id) ?? {};
    if (ms > latestMs)
      this.#polls.set(id, { runs: runs + 1, latestMs: ms, leadMs: Math.max(leadMs, ms - nowMs) });
  }

  /**
   * Moves the timestamp arguments of a job queue's poll ("which jobs are due by now?") back by `byMs`.
   * @returns a copy of the command with those timestamps and a `pollId`. A command that is not a known poll
   * is returned unchanged.
   */
  backdate(command: HookCommand, nowMs: number, byMs: number): HookCommand {
    const first = firstTimestampOf(command, nowMs);
    const poll = first && this.#polls.get(first.id);
    if (!first || !poll || poll.runs < MIN_RUNS) return command;
    // An unexpected timestamp means that this is no poll, but a cleanup that sends the same command with its
    // own date.
    if (first.ms < poll.latestMs || first.ms > nowMs + poll.leadMs + TOLERANCE_MS) return command;
    const argv = command.argv.map((word) => {
      const stamp = timestampOf(word, nowMs);
      return stamp === null ? word : `${stamp.prefix}${Math.ceil((stamp.ms - byMs) / stamp.unitMs)}`;
    });
    return { ...command, argv, pollId: first.id };
  }
}

function firstTimestampOf({ dbIndex, command, argv }: HookCommand, nowMs: number) {
  let id = `${dbIndex} ${command.fullName}`;
  for (const word of argv.slice(1)) {
    const stamp = timestampOf(word, nowMs);
    if (stamp !== null) return { id, ms: stamp.ms };
    id += ` ${word.length > LONGEST_WORD ? word.length : word}`;
  }
  return null;
}

function timestampOf(word: ByteString, nowMs: number) {
  const [, prefix, digits] = TIMESTAMP.exec(word) ?? [];
  const unitMs = [1, 1000].find((unit) => Math.abs(Number(digits) * unit - nowMs) < YEAR_MS);
  return unitMs === undefined ? null : { prefix, unitMs, ms: Number(digits) * unitMs };
}
