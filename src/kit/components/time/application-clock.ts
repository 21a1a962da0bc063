/** Keeps the nodes at the speed of an application in another process while it is drilled. */
import { unlessCancelled } from '../../../api/calls/cancellation.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { type RealTimer, startRefedClientTimer } from '../../../runtime/natives.js';
import type { Kit } from '../kit.js';
import { clockOwners } from './time-control.js';

/** How often a wait in real time checks its condition. */
const POLL_MS = 20;

/** Unless a driver moves the application's clock with that of the nodes, the nodes skip no time during `run`. */
export async function onApplicationClock<Result>(kit: Kit, run: () => Promise<Result>): Promise<Result> {
  const { backend, clockController } = kit;
  if (!backend.capabilities.has('virtual-time') || clockOwners.has(clockController)) return await run();
  if (clockController.mode !== 'flowing')
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      "drill(): the application runs in real time, so the nodes' clock must flow. Call resume(), or start them without the option clock.",
    );
  const sleep = async (durationMs: number): Promise<void> => {
    let timer: RealTimer | undefined;
    const due = new Promise<void>((resolve) => {
      timer = startRefedClientTimer(durationMs, resolve);
    });
    await unlessCancelled(due, () => timer?.cancel());
    clockController.sync();
  };
  const owner = {
    couldSuspend: false,
    sleep,
    suspend: sleep,
    nextInstant: (limitMs: number) => sleep(Math.min(limitMs, POLL_MS)),
  };
  clockOwners.set(clockController, owner);
  try {
    return await run();
  } finally {
    if (clockOwners.get(clockController) === owner) clockOwners.delete(clockController);
  }
}
