/** The schema of the options for a whole file in virtual time. */
import * as v from 'valibot';
import { checkValue } from './check-value.js';
import { duration, flag, integer, oneOf, optional } from './schema.js';

/** @internal */
export const fileTimeOptions = () => ({
  timeouts: optional(oneOf('real', 'both')),
  roundTrip: optional(duration()),
  timeout: optional(duration()),
  maxHold: optional(duration()),
  outsidePeers: optional(oneOf('databases', 'real-time', 'always-real-time', 'replies-only')),
  seed: optional(integer(0)),
});

/** @internal */
export const virtualTimeOption = () => v.union([flag(), v.strictObject(fileTimeOptions())]);

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function checkVirtualTimeOption(call: string, given: unknown): void {
  checkValue(call, virtualTimeOption(), given, 'virtualTime');
}
