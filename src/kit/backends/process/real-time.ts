/** Functions that wait in real time. They do not keep the process alive; keepProcessAliveUntil() does. */
import { nextLoopTurn, startRealTimer } from '../../../runtime/natives.js';

export function sleepInRealTime(durationMs: number): Promise<void> {
  return new Promise((resolve) => {
    startRealTimer(durationMs, () => resolve());
  });
}

/** The result of `work`, or undefined if it takes longer than that much real time. */
export function withRealTimeout<Result>(limitMs: number, work: Promise<Result>): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    // Time out one event loop turn late: if this process was busy, the result may be waiting unread in a
    // socket.
    const timer = startRealTimer(limitMs, () => void nextLoopTurn().then(() => resolve(undefined)));
    void work.then(resolve, reject).finally(() => timer.cancel());
  });
}
