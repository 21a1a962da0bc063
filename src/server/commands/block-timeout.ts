/** The timeouts of commands that wait, in seconds with a fraction (BLPOP, BZPOPMIN) or in milliseconds (WAIT, CLUSTER SETSLOT) (getTimeoutFromObjectOrReply in timeout.c). */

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

/** Without the check a sum beyond 64 bits wraps around. */
export const checksTimeouts = since('7.2');
/** A timeout of 0.001 becomes 0, and so never ends. */
const roundsDown = until('7.0');

const MS_PER_SECOND = 1000;
/** The usual timeouts, which need no long double arithmetic. */
const WHOLE_SECONDS = /^[1-9][0-9]{0,8}$/;

/** The end of the wait as a time on the clock; 0 = it has none. */
export function parseBlockTimeout(text: ByteString, { node, nowMs }: CommandContext): number | ErrorReply {
  if (WHOLE_SECONDS.test(text)) return nowMs + Number(text) * MS_PER_SECOND;
  const seconds = LongDouble.parse(text);
  if (seconds === null) return TIMEOUT_NOT_A_FLOAT;
  const exactMs = seconds.times(MS_PER_SECOND);
  const durationMs = (roundsDown(node.version) ? exactMs?.trunc() : exactMs?.ceil()) ?? null;
  if (durationMs === null || durationMs > INT64_MAX) {
    // Unchecked it is the least number of 64 bits.
    return !checksTimeouts(node.version) || seconds.isNegative ? TIMEOUT_NEGATIVE : TIMEOUT_OUT_OF_RANGE;
  }
  if (durationMs < 0n) return TIMEOUT_NEGATIVE;
  if (durationMs > INT64_MAX - BigInt(nowMs)) {
    // Unchecked it is a time that never comes.
    return checksTimeouts(node.version) ? TIMEOUT_OUT_OF_RANGE : 0;
  }
  return durationMs === 0n ? 0 : nowMs + Number(durationMs);
}

/** Milliseconds from now as a time on the clock, 0 = no limit (getTimeoutFromObjectOrReply in timeout.c). */
export function parseWaitTimeout(text: ByteString, { node, nowMs }: CommandContext): number | ErrorReply {
  const timeout = parseInteger(text);
  if (timeout === null) return TIMEOUT_NOT_AN_INTEGER;
  if (timeout < 0) return TIMEOUT_NEGATIVE;
  if (BigInt(timeout) > INT64_MAX - BigInt(nowMs)) {
    // Without the check it overflows into the past, and times out immediately.
    return checksTimeouts(node.version) ? TIMEOUT_OUT_OF_RANGE : nowMs;
  }
  return Number(timeout) === 0 ? 0 : nowMs + Number(timeout);
}
