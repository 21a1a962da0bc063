/**
 * Parses the timeouts of blocking commands: fractional seconds (BLPOP, BZPOPMIN) or milliseconds (WAIT, CLUSTER SETSLOT). See
 * getTimeoutFromObjectOrReply in timeout.c.
 */

import { since, until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import {
  TIMEOUT_NEGATIVE,
  TIMEOUT_NOT_A_FLOAT,
  TIMEOUT_NOT_AN_INTEGER,
  TIMEOUT_OUT_OF_RANGE,
} from '../resp/errors/index.js';
import { parseInteger } from '../resp/integer.js';
import { LongDouble } from '../resp/long-double.js';
import type { ErrorReply } from '../resp/reply.js';
import { INT64_MAX } from '../structures/int64.js';
import type { CommandContext } from './context.js';

/** Since 7.2, a deadline that overflows 64 bits is refused. Before, it wraps around. */
export const refusesTimeoutOverflow = since('7.2');
/** Before 7.0, timeouts are rounded down, so 0.001 becomes 0 and blocks forever. */
const roundsDown = until('7.0');

const MS_PER_SECOND = 1000;
/** Matches a small whole number of seconds, the common case, which needs no long double arithmetic. */
const WHOLE_SECONDS = /^[1-9][0-9]{0,8}$/;

/** Returns the deadline in Unix ms, or 0 if there is none. */
export function parseBlockTimeout(text: ByteString, { node, nowMs }: CommandContext): number | ErrorReply {
  if (WHOLE_SECONDS.test(text)) return nowMs + Number(text) * MS_PER_SECOND;
  const seconds = LongDouble.parse(text);
  if (seconds === null) return TIMEOUT_NOT_A_FLOAT;
  const exactMs = seconds.times(MS_PER_SECOND);
  const durationMs = (roundsDown(node.version) ? exactMs?.trunc() : exactMs?.ceil()) ?? null;
  if (durationMs === null || durationMs > INT64_MAX) {
    // Before 7.2, the overflow gives INT64_MIN, a negative timeout.
    return !refusesTimeoutOverflow(node.version) || seconds.isNegative
      ? TIMEOUT_NEGATIVE
      : TIMEOUT_OUT_OF_RANGE;
  }
  if (durationMs < 0n) return TIMEOUT_NEGATIVE;
  if (durationMs > INT64_MAX - BigInt(nowMs)) {
    // Before 7.2, a deadline beyond INT64_MAX is never reached.
    return refusesTimeoutOverflow(node.version) ? TIMEOUT_OUT_OF_RANGE : 0;
  }
  return durationMs === 0n ? 0 : nowMs + Number(durationMs);
}

/** Converts a timeout in milliseconds to a deadline in Unix ms; 0 if there is none. */
export function parseWaitTimeout(text: ByteString, { node, nowMs }: CommandContext): number | ErrorReply {
  const timeout = parseInteger(text);
  if (timeout === null) return TIMEOUT_NOT_AN_INTEGER;
  if (timeout < 0) return TIMEOUT_NEGATIVE;
  if (BigInt(timeout) > INT64_MAX - BigInt(nowMs)) {
    // Before 7.2, the deadline overflows into the past, so the wait ends immediately.
    return refusesTimeoutOverflow(node.version) ? TIMEOUT_OUT_OF_RANGE : nowMs;
  }
  return Number(timeout) === 0 ? 0 : nowMs + Number(timeout);
}
