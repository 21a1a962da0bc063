/** Waits for the reply to a command of the test kit's own, which a node may hold back: CLIENT PAUSE, DEBUG SLEEP, a slow link. */

import { unlessCancelled } from '../../../api/calls/cancellation.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { nextLoopTurn, startRealTimer } from '../../../runtime/natives.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import type { BackendNode } from '../../backends/backend.js';
import { TimeControl } from './time-control.js';

/** The virtual time after which the wait for a reply fails. It is twice the timeout of MIGRATE. */
const LIMIT_MS = 120_000;
/**
 * The real time to wait before fast-forwarding a flowing clock, so that the test can end the delay itself.
 */
const REAL_WAIT_MS = 5000;

/** Fast-forwards until the reply arrives. @throws RedisTestClusterError TIMEOUT */
export async function awaitReply<Reply>(
  { builtIn, name }: BackendNode,
  clockController: ClockController,
  reply: Promise<Reply>,
): Promise<Reply> {
  if (builtIn === null) return await reply;
  let isDone = false;
  const end = (): void => {
    isDone = true;
  };
  const done = reply.then(end, end);
  await Promise.race([done, nextLoopTurn()]);
  if (!isDone && clockController.mode === 'flowing') {
    const realWait = new Promise<void>((resolve) => {
      const timer = startRealTimer(REAL_WAIT_MS, resolve);
      void done.then(() => timer.cancel()).then(resolve);
    });
    await unlessCancelled(realWait);
  }
  const hasArrived = async (): Promise<boolean> => {
    await unlessCancelled(nextLoopTurn());
    return isDone;
  };
  if (isDone || (await new TimeControl(clockController).advanceUntil(hasArrived, LIMIT_MS)))
    return await reply;
  throw new RedisTestClusterError(
    'TIMEOUT',
    `${name} did not reply within ${LIMIT_MS} ms of virtual time. Check for CLIENT PAUSE or a paused slot migration.`,
  );
}
