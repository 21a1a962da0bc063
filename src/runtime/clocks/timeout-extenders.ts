/** Connects the remote handles of a thread under `run` to its clock, which is loaded outside the runner's sandbox. */
import type { CallSites } from '../call-sites.js';
import { perThread } from '../thread.js';

/** A timeout whose runner also stores the time at which it ends. */
export interface RunnerDeadline {
  readonly timer: object;
  postpone(byMs: number): void;
}

export interface RunnerStackChecks {
  /** Whether this caller of setTimeout() starts the timeout of a test or a hook. */
  startsTimeout(sites: CallSites): boolean;
  /** Whether this caller of clearTimeout() reads the clock next, to compare the duration with the timeout. */
  checksDuration(sites: CallSites): boolean;
}

export interface TimeoutExtender {
  /** The pending timeouts of the test runner count only real time. @returns a function that ends this. */
  hold(frames: RunnerStackChecks, deadline?: RunnerDeadline): () => void;
}

/** It has one entry in a thread that follows the clock of a run. */
export const timeoutExtenders = perThread('timeout-holders', (realm) => new realm.Array<TimeoutExtender>());
