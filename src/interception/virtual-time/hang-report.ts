/** Lists what code inside virtual time is waiting for. */

import type { Kit } from '../../kit/components/kit.js';
import { describeBlockedClients, reportSection } from '../../kit/components/lifecycle/waiting-report.js';
import type { Application } from './application.js';
import type { PendingTimer } from './timers/timers.js';

/** Frames of Node.js and of the hooks in this folder, which come before the one that set the timer. */
const INTERNAL_FRAME = /[( ]node:|<anonymous>\)?$|^at (\S+\.)?wrapped\b|runInAsyncScope/;
/** The callers of a server's listener, which begin with our replacement of emit(). */
const SERVER_EMIT = /at \w*Server\.emit \(node:events.*/s;

export function describePendingWork(kits: readonly Kit[], application: Application): string {
  const { work, peers } = application.sockets.inspect();
  const real = [...application.work.pending, ...work, ...peers].map(({ what }) => what);
  const outside =
    kits.flatMap(({ members }) => members).reduce((sum, node) => sum + node.connectionCount, 0) -
    application.connections.count;
  const [blocked, ...faults] = describeBlockedClients(kits);
  return [
    reportSection('pending timers', application.timers.pending.map(describeTimer)),
    blocked,
    reportSection('real work', real),
    ...faults,
    ...(outside > 0
      ? [`${outside} connection(s) to the nodes were opened outside. Their clients run in real time.`]
      : []),
  ].join('\n');
}

/** Lists the timers that keep the process alive; null if there are none. */
export function describeOpenTimers({ timers }: Application): string | null {
  const left = timers.pending.filter(({ hasRef }) => hasRef);
  return left.length === 0 ? null : reportSection('pending timers', left.map(describeTimer));
}

/**
 * Describes a timer with the stack frame that set it, and the first one in the user's own code if that is
 * another.
 */
function describeTimer({ remainingMs, delayMs, repeats, hasRef, stack }: PendingTimer): string {
  const frames = stack
    .replace(SERVER_EMIT, '')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line.startsWith('at ') && !INTERNAL_FRAME.test(line));
  const [first = stack === '' ? 'with many others' : 'by Node.js'] = frames;
  const own = frames.find((frame) => !frame.includes('node_modules')) ?? first;
  const kind = `${repeats ? 'interval' : 'timeout'} of ${delayMs} ms${hasRef ? '' : ', unref'}`;
  return `in ${remainingMs} ms (${kind}), set ${first}${own === first ? '' : `, called ${own}`}`;
}
