/**
 * The options of virtual time in their resolved form, with defaults applied and durations in milliseconds.
 */
import type { OutsidePeers, VirtualTimeOptions } from '../../../api/types/time.js';
import { type Duration, toMilliseconds } from '../../../base/duration.js';
import { DEFAULT_MAX_HOLD_MS } from '../../waiting/advance-limit.js';

export interface DriverOptions {
  /** Real time for which real work stops the clock. After it, time flows at real speed. */
  readonly maxHoldMs: number;
  readonly outsidePeers: OutsidePeers;
  readonly roundTripMs: number;
  /** Whether a whole file is in virtual time. At real speed, the clock then also moves within a turn of the event loop. */
  readonly isWholeFile: boolean;
  /**
   * Whether explore() is running. Only the clock driver's loop then delivers bytes, because replay strings
   * depend on that order.
   */
  readonly isExploration: boolean;
}

/**
 * The default `roundTrip`. It also stands for the client's own work, which takes no virtual time. With half this value, a
 * job queue finds that a delay and a few commands take no longer than the delay. With double, 2,000 commands in a row
 * outlast a TTL of a second, which they do not on a local server.
 */
const DEFAULT_ROUND_TRIP_MS = 0.2;

export const DEFAULT_DRIVER_OPTIONS: DriverOptions = {
  maxHoldMs: DEFAULT_MAX_HOLD_MS,
  outsidePeers: 'real-time',
  roundTripMs: DEFAULT_ROUND_TRIP_MS,
  isWholeFile: false,
  isExploration: false,
};

export function mergeDriverOptions(
  base: DriverOptions,
  { maxHold, outsidePeers, roundTrip }: VirtualTimeOptions,
): DriverOptions {
  return {
    ...base,
    ...(maxHold !== undefined && { maxHoldMs: toMilliseconds(maxHold, 'maxHold') }),
    ...(outsidePeers !== undefined && { outsidePeers }),
    ...(roundTrip !== undefined && { roundTripMs: roundTripMsOf(roundTrip) }),
  };
}

/** Parses `roundTrip`, keeping fractions of a millisecond, unlike other durations. */
function roundTripMsOf(roundTrip: Duration): number {
  const wholeMs = toMilliseconds(roundTrip, 'roundTrip');
  const exactMs = Number.parseFloat(String(roundTrip));
  return Math.round(exactMs) === wholeMs && /^[\d.]+\s*(m[si].*)?$/.test(String(roundTrip))
    ? exactMs
    : wholeMs;
}
