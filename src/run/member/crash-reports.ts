/** Under `drill`, tells the launcher of a process's uncaught errors, and whether it is a client of the nodes. */

import { isMainThread } from 'node:worker_threads';
import { joinRouter } from '../../interception/routing/router.js';
import type { Journal } from './journal.js';

export function reportCrashes(journal: Journal, name: string, token: string): void {
  const { pid } = process;
  joinRouter({
    rulesFor: () => [],
    onRealConnection(_socket, _options, isRouted) {
      if (isRouted) journal.appendOnce({ kind: 'client-process', pid });
    },
  });
  if (isMainThread)
    process.on('uncaughtExceptionMonitor', () => journal.appendOnce({ kind: 'uncaught', pid, name, token }));
}
