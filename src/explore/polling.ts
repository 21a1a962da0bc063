/** Detects polling loops, as opposed to equal reads that come from different places in the code. */
import { commandIdText } from './schedule.js';
import type { TracedCommand } from './trace.js';

/**
 * How many rounds of a polling loop get faults. Polling means that a command keeps getting the same reply
 * without changing anything.
 */
const POLLING_ROUNDS = 3;

/** Maps the id of a command to a hash of the call stack that sent it. */
export type CallSiteHashes = ReadonlyMap<string, string>;

/**
 * Collects the call site of each command.
 * @param located the commands of a run with `locatesCommands`.
 */
export function callSiteHashesOf(located: readonly TracedCommand[]): CallSiteHashes {
  return new Map(
    located.flatMap(({ id, site }) => (id === null || site === null ? [] : [[commandIdText(id), site]])),
  );
}

/**
 * The commands of polling loops after the first POLLING_ROUNDS rounds. If the call site of a read is unknown,
 * the commands before and after it identify its loop.
 */
export function excessPolls(tasks: readonly TracedCommand[], sites: CallSiteHashes): Set<TracedCommand> {
  const before = neighboursIn(tasks);
  const after = neighboursIn(tasks.toReversed());
  return repeatedIn(
    tasks,
    (one) => (one.id && sites.get(commandIdText(one.id))) ?? `${before.get(one)} ${after.get(one)}`,
  );
}

/** Whether some command repeats often enough to be polling, which makes it worth finding the call sites. */
export function mayHavePollingLoop(tasks: readonly TracedCommand[]): boolean {
  return [...repeatedIn(tasks, () => '')].some(({ isPassive }) => !isPassive);
}

function repeatedIn(
  tasks: readonly TracedCommand[],
  senderOf: (one: TracedCommand) => string,
): Set<TracedCommand> {
  const rounds = new Map<string, number>();
  let writes = 0;
  return new Set(
    tasks.filter((one) => {
      const { fingerprint, name, reply, wrote, role, isPassive } = one;
      if (wrote) writes++;
      // A command counts as a repeated poll if it gets the same reply again. A timer has no reply, so it
      // counts if nothing was written since it last fired.
      const poll = `${fingerprint} ${name} ${role === 'timer' ? writes : reply} ${isPassive ? '' : senderOf(one)}`;
      const round = wrote || name === 'MULTI' ? 1 : (rounds.get(poll) ?? 0) + 1;
      rounds.set(poll, round);
      return round > POLLING_ROUNDS;
    }),
  );
}

/**
 * Maps each command to a hash of the preceding command on its connection, skipping identical commands. In the
 * sequence A, B, B, both Bs map to the hash of A.
 */
function neighboursIn(tasks: readonly TracedCommand[]): Map<TracedCommand, string | undefined> {
  const neighbours = new Map<TracedCommand, string | undefined>();
  const latest = new Map<number, TracedCommand>();
  for (const one of tasks) {
    const previous = latest.get(one.connection);
    const isEqual = previous?.fingerprint === one.fingerprint;
    neighbours.set(one, isEqual ? neighbours.get(previous) : previous?.signatures[1]);
    latest.set(one.connection, one);
  }
  return neighbours;
}
