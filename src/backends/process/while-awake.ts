/** Sockets and servers of a cluster keep no process alive; who waits for them does. */
import { startRealTimer, withRealTimers } from '../../io/natives.js';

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
