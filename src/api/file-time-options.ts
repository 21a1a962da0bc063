/** The schema of the options for a whole file in virtual time. */
import * as v from 'valibot';
import { checkValue } from './check-value.js';
import { duration, flag, oneOf, optional } from './schema.js';

/** @internal */
export const fileTimeOptions = () => ({
  timeouts: optional(oneOf('real', 'both')),
  roundTrip: optional(duration()),
  timeout: optional(duration()),
  maxHold: optional(duration()),
  outsidePeers: optional(oneOf('databases', 'real-time', 'always-real-time', 'replies-only')),
});

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function checkVirtualTimeOption(call: string, given: unknown): void {
  checkValue(call, v.union([flag(), v.strictObject(fileTimeOptions())]), given, 'virtualTime');
}
