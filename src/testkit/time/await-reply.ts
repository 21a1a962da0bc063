/** Waits for the reply to a command of the test kit's own, which a node may hold back: CLIENT PAUSE, DEBUG SLEEP, a slow link. */
import type { Instance } from '../../backends/backend.js';
import { RedisTestClusterError } from '../../base/error.js';
import { nextLoopTurn } from '../../io/natives.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import { TimeControl } from './time-control.js';

/** Twice the timeout of MIGRATE. */
const LIMIT_MS = 120_000;

/** Fast-forwards a clock that would not get there otherwise. @throws RedisTestClusterError TIMEOUT */
export async function awaitReply<Reply>(
  { builtIn, name }: Instance,
  pump: RealTimePump,
  reply: Promise<Reply>,
): Promise<Reply> {
  if (builtIn === null || pump.mode === 'flowing') return await reply;
  let isDone = false;
  const end = (): void => {
    isDone = true;
  };
  await Promise.race([reply.then(end, end), nextLoopTurn()]);
  const hasArrived = async (): Promise<boolean> => {
    await nextLoopTurn();
    return isDone;
  };
  if (isDone || (await new TimeControl(pump).advanceUntil(hasArrived, LIMIT_MS))) return await reply;
  throw new RedisTestClusterError(
    'TIMEOUT',
    `${name} did not reply within ${LIMIT_MS} ms of virtual time. Check for CLIENT PAUSE or a paused slot migration.`,
  );
}
