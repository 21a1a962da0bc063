/** Limits the depth of arguments and replies, which recursive code converts. */
import { throwInvalidArgument } from './arguments.js';

export const MAX_VALUE_NESTING = 500;

/**
 * Call it at each level of a conversion.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function assertNesting(call: string, depth: number): void {
  if (depth > MAX_VALUE_NESTING)
    throwInvalidArgument(
      call,
      `a value contains itself, or nests more than ${MAX_VALUE_NESTING} levels deep. Flatten it.`,
    );
}
