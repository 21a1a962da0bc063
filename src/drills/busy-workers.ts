/** Finds the workers whose jobs take so long that their blocking read is not steady. */

import type { AnsweredCommand, SeenCommand } from './command-watcher.js';
import { groupBy } from './key-patterns.js';

/** The commands that can take a job without blocking. BullMQ blocks only while its queue is empty. */
const TAKES_JOB = /^(?:script |FCALL|XACK|XREADGROUP)|POP|MOVE/;

export interface BusyWorker<Command> {
  /** The commands that have taken jobs from its queue. The first is a blocking read. */
  readonly takes: readonly Command[];
  /** Whether something keeps adding jobs. If not, the read may only have waited for a signal or a reply. */
  readonly isFed: boolean;
}

export function mayTakeJob({ kind, verb }: SeenCommand): boolean {
  return kind === 'blocking-read' || (kind === 'write' && TAKES_JOB.test(verb));
}

/**
 * @param steady the commands of each steady use.
 * @param others the remaining commands, in their order.
 * @param leastMs for how long jobs must keep coming, if no steady use adds them.
 */
export function busyWorkers<Command extends AnsweredCommand>(
  steady: readonly (readonly Command[])[],
  others: readonly Command[],
  leastMs: number,
): BusyWorker<Command>[] {
  const uses = steady.flatMap((commands) => {
    const first = commands[0] as Command;
    const keys = new Set(commands.flatMap((command) => command.keys));
    return first.kind === 'read' ? [] : { kind: first.kind, mayTake: mayTakeJob(first), keys };
  });
  const reads = others.filter(({ kind }) => kind === 'blocking-read');
  return [...groupBy(reads, ({ keys }) => keys.toSorted().join()).values()].flatMap((own) => {
    const [first] = own as [Command];
    const onQueue = uses.filter(({ keys }) => first.keys.some((key) => keys.has(key)));
    // Beside a use that adds the jobs, one that takes them shows the worker already. A script may do either.
    if (onQueue.some(({ kind, mayTake }) => kind === 'blocking-read' || (mayTake && onQueue.length > 1)))
      return [];
    const rare = others.filter(
      ({ kind, keys }) => kind !== 'read' && keys.some((key) => first.keys.includes(key)),
    );
    const added = rare.filter((command) => !mayTakeJob(command));
    const addingMs = (added.at(-1)?.atMs ?? 0) - (added[0]?.atMs ?? 0);
    const takes = rare.slice(rare.indexOf(first)).filter(mayTakeJob);
    return { takes, isFed: onQueue.length > 0 || addingMs >= leastMs };
  });
}
