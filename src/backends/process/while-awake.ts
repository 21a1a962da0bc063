/** Sockets and servers of a cluster keep no process alive; who waits for them does. */
import { nextLoopTurn, startRealTimer, withRealTimers } from '../../io/natives.js';

const LONG_MS = 1_000_000;

export async function whileAwake<Result>(work: () => Promise<Result>): Promise<Result> {
  const timer = withRealTimers(() => setInterval(() => undefined, LONG_MS));
  try {
    return await work();
  } finally {
    withRealTimers(() => clearInterval(timer));
  }
}

export function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => {
    startRealTimer(durationMs, () => resolve());
  });
}

/** The result of `work`, or undefined if it takes longer than that much real time. */
export function within<Result>(limitMs: number, work: Promise<Result>): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    // If this process was busy, the result may be waiting in a socket.
    const timer = startRealTimer(limitMs, () => void nextLoopTurn().then(() => resolve(undefined)));
    void work.then(resolve, reject).finally(() => timer.cancel());
  });
}
