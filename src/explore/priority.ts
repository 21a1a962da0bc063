/** Orders the schedules of a search, so that a small budget is spent on different commands and faults. */
import type { CandidateFault } from './generate.js';
import type { ExploreFaultKind } from './schedule.js';
import { keyPatternOf } from './trace.js';

/**
 * The faults to try first. They leave the client unsure whether its command ran, which breaks the most code.
 */
const FIRST_FAULTS: readonly ExploreFaultKind[] = ['lost-reply', 'crash', 'lost-request'];

/**
 * Reorderings in which at most this many commands overtake the delayed one are tried early, because most
 * races need either a few overtaking commands or all of them.
 */
const FEW_COMMANDS = 3;
export const LAST_RANK = 7;

export interface RankedFault extends CandidateFault {
  /** Lower ranks run first. */
  readonly rank: number;
  /** A random number that orders equal ranks. */
  readonly tieBreaker: number;
}

/**
 * Gives each candidate fault a rank, and lower ranks run first:
 * 0. one fault for each kind of write;
 * 1. each remaining kind of fault once;
 * 2. one fault for each kind of read;
 * 3. each fault for each kind of write, then (4) for each kind of read;
 * 5. repeated writes, then (6) repeated reads;
 * 7. orders in which many, but not all, of the other commands run first.
 */
export function rankFaults(
  candidates: readonly CandidateFault[],
  drawTieBreaker: () => number,
): RankedFault[] {
  const seen = new Set<string>();
  const isFirst = (group: string): boolean => seen.size < seen.add(group).size;
  const longest = new Map(candidates.map(({ fault, target }) => [`${fault.kind} ${target.endStep}`, fault]));
  const isInBetween = ({ fault, target }: CandidateFault): boolean =>
    (fault.wait?.commands ?? 0) + (fault.wait?.companions ?? 0) > FEW_COMMANDS &&
    longest.get(`${fault.kind} ${target.endStep}`) !== fault;
  return candidates
    .map((candidate) => {
      const { mayWrite, isPassive } = candidate.target;
      const index = FIRST_FAULTS.indexOf(candidate.fault.kind);
      const order = index < 0 ? FIRST_FAULTS.length : index;
      return { ...candidate, tieBreaker: drawTieBreaker(), read: mayWrite || isPassive ? 0 : 1, order };
    })
    .sort(
      (one, other) => one.read - other.read || one.order - other.order || one.tieBreaker - other.tieBreaker,
    )
    .map(({ fault, target, tieBreaker, read, order }) => {
      if (isInBetween({ fault, target })) return { fault, target, tieBreaker, rank: LAST_RANK };
      // This signature covers the command's name, its script and the prefix of its key.
      const command = `command ${target.signatures[1]}`;
      const kind = `fault ${fault.kind} ${fault.stage}`;
      const [isNewCommand, isNewKind, isNewPair] = [
        isFirst(command),
        isFirst(kind),
        isFirst(`${command} ${keyPatternOf(target)} ${kind}`),
      ];
      const later = (isNewPair ? 3 : 5) + read + order / 10;
      const rank = Math.min(isNewCommand ? 2 * read : later, isNewKind ? 1 : later);
      return { fault, target, tieBreaker, rank };
    });
}
