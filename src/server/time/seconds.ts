/**
 * Redis measures many timeouts in whole seconds, so its behaviour depends on where in a second something happens. Test nodes
 * count these seconds from the start of their run instead of from 1970, so that a seed repeats a run on any date.
 */
import type { Clock } from './clock.js';

/** The number of the second that contains `timeMs`; 0 for a time of 0, which means "never". */
export function wholeSeconds(timeMs: number, phaseMs: number): number {
  return timeMs <= phaseMs ? 0 : Math.floor((timeMs - phaseMs) / 1000);
}

/** The time in ms at which a second from wholeSeconds() begins; 0 for "never". */
export function startOfSecond(second: number, phaseMs: number): number {
  return second === 0 ? 0 : second * 1000 + phaseMs;
}

/** The whole seconds since `thenMs`, counted as Redis does: by the second boundaries that have passed. */
export function secondsSince(thenMs: number, clock: Clock, nowMs = clock.nowMs()): number {
  const phaseMs = clock.secondPhaseMs;
  return Math.floor((nowMs - phaseMs) / 1000) - Math.floor((thenMs - phaseMs) / 1000);
}

/** Moves a timestamp in which 0 means "never". */
export function shiftTimestamp(timeMs: number, byMs: number): number {
  return timeMs === 0 ? 0 : timeMs + byMs;
}
