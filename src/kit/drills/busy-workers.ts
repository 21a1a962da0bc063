/** Finds the workers whose jobs take so long that their blocking read is not steady. */

import type { AnsweredCommand, SeenCommand } from './command-watcher.js';
import { groupBy } from './key-patterns.js';

/** The commands that can take a job without blocking. BullMQ blocks only while its queue is empty. */
const TAKES_JOB = /^(?:script |FCALL|XACK|XREADGROUP)|POP|MOVE/;

export function mayTakeJob({ kind, verb }: SeenCommand): boolean {
  return kind === 'blocking-read' || (kind === 'write' && TAKES_JOB.test(verb));
}

/**
 * @param steady the commands of each steady use.
 * @param others the remaining commands, in their order.
 * @param startMs when the steady calls began.
 * @returns for each queue, the commands that have taken jobs from it. The first is a blocking read.
 */
export function busyWorkers<Command extends AnsweredCommand>(
  steady: readonly (readonly Command[])[],
  others: readonly Command[],
  startMs: number,
): Command[][] {
  const uses = steady.flatMap((commands) => {
    const { kind } = commands[0] as Command;
    return kind === 'read' ? [] : { kind, keys: new Set(commands.flatMap(({ keys }) => keys)) };
  });
  const reads = others.filter(({ kind }) => kind === 'blocking-read');
  return [...groupBy(reads, ({ keys }) => keys.toSorted().join()).values()].flatMap((own) => {
    const [first] = own as [Command];
    const onQueue = uses.filter(({ keys }) => first.keys.some((key) => keys.has(key)));
    // Beside the use that adds the jobs, another one shows the worker already.
    if (onQueue.length > 1 || onQueue[0]?.kind === 'blocking-read') return [];
    const rare = others.filter(
      ({ kind, keys }) => kind !== 'read' && keys.some((key) => first.keys.includes(key)),
    );
    // A read at the start, of a key that nothing touches later, has only waited for a signal.
    if (onQueue.length === 0 && rare.filter(({ atMs }) => atMs > startMs).length < 2) return [];
    return [rare.slice(rare.indexOf(first)).filter(mayTakeJob)];
  });
}
