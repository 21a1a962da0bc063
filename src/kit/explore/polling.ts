/** Tells polling from equal reads that different code sends. */
import { idText } from './schedule.js';
import type { Exchange } from './trace.js';

/** A command that keeps getting the same reply without changing anything is polling. Its first rounds stand for the rest. */
const POLLING_ROUNDS = 3;

/** For the id of a command, a hash of the calls that sent it. */
export type CallSites = ReadonlyMap<string, string>;

/** @param located the targets of a run that locates commands. */
export function callSitesOf(located: readonly Exchange[]): CallSites {
  return new Map(
    located.flatMap(({ id, site }) => (id === null || site === null ? [] : [[idText(id), site]])),
  );
}

/** The rounds beyond POLLING_ROUNDS. Where the sending code is unknown, the commands before and after a read stand for it. */
export function latePolls(tasks: readonly Exchange[], sites: CallSites): Set<Exchange> {
  const before = neighboursIn(tasks);
  const after = neighboursIn(tasks.toReversed());
  return repeatedIn(
    tasks,
    (one) => (one.id && sites.get(idText(one.id))) ?? `${before.get(one)} ${after.get(one)}`,
  );
}

/** Some command is repeated so often that it matters which code sends it. */
export function mayPoll(tasks: readonly Exchange[]): boolean {
  return [...repeatedIn(tasks, () => '')].some(({ isPassive }) => !isPassive);
}

function repeatedIn(tasks: readonly Exchange[], senderOf: (one: Exchange) => string): Set<Exchange> {
  const rounds = new Map<string, number>();
  let writes = 0;
  return new Set(
    tasks.filter((one) => {
      const { fingerprint, name, reply, wrote, role, isPassive } = one;
      if (wrote) writes++;
      // A timer has no reply that could show progress.
      const poll = `${fingerprint} ${name} ${role === 'timer' ? writes : reply} ${isPassive ? '' : senderOf(one)}`;
      const round = wrote || name === 'MULTI' ? 1 : (rounds.get(poll) ?? 0) + 1;
      rounds.set(poll, round);
      return round > POLLING_ROUNDS;
    }),
  );
}

/** For each command, the kind of the closest earlier one on its connection that is not equal to it. */
function neighboursIn(tasks: readonly Exchange[]): Map<Exchange, string | undefined> {
  const neighbours = new Map<Exchange, string | undefined>();
  const latest = new Map<number, Exchange>();
  for (const one of tasks) {
    const previous = latest.get(one.connection);
    const isEqual = previous?.fingerprint === one.fingerprint;
    neighbours.set(one, isEqual ? neighbours.get(previous) : previous?.signatures[1]);
    latest.set(one.connection, one);
  }
  return neighbours;
}
