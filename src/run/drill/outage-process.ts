/** The process that runs outages, one after the other. */

import { once } from 'node:events';
import { ExitWatcher } from '../../cli/exit-watcher.js';
import { restartDefaultSeeds } from '../../kit/components/repeat/default-seed.js';
import { parseDrillArguments } from './arguments.js';
import { type OutageEnd, type OutageOrder, tell } from './messages.js';
import { OutageRun } from './outage-run.js';
import { readSetup, withReplicaFor } from './plan.js';
import { describeError } from './wording.js';

/** Runs the outages that the parent process sends, until it is stopped. */
export async function serveOutages(): Promise<never> {
  const exitWatcher = new ExitWatcher(false);
  const stopped = new Promise<null>((resolve) => {
    exitWatcher.onEnding(() => resolve(null));
    process.on('message', (message) => message === 'stop' && resolve(null));
    process.once('disconnect', () => resolve(null));
    process.on('uncaughtException', (error) => {
      endSeries(error);
      resolve(null);
    });
  });
  const nextOrder = async (): Promise<OutageOrder | null> => {
    const [message] = (await Promise.race([stopped, once(process, 'message')])) ?? ['stop'];
    return message === 'stop' ? null : message;
  };
  for (let order = await nextOrder(); order !== null; ) {
    const end = await runOutage(order, stopped).catch(endSeries);
    if (end === null) break;
    tell(end);
    order = await nextOrder();
  }
  process.exit(0);
}

async function runOutage(order: OutageOrder, stopped: Promise<null>): Promise<OutageEnd | null> {
  // An outage gets the same seeds whether it runs alone or after others.
  restartDefaultSeeds();
  const given = parseDrillArguments(order.args, order.port);
  const options = { ...(await readSetup(given)).options, separateServers: order.separateServers };
  return await new OutageRun(order, given, withReplicaFor(order, options)).run(stopped);
}

/** After an unexpected error, no further verdict could be trusted. */
function endSeries(error: unknown): null {
  tell({ kind: 'refusal', text: describeError(error), scope: 'series' });
  return null;
}
