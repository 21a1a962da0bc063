/** The option `strict`: whether what Redis leaves unspecified varies with the seed. */
import { describeValue, throwInvalidArgument } from './arguments.js';
import { parseBooleanText } from './environment.js';

/** `'latest'` means the same as `true`. */
export type Strict = boolean | 'latest';

export const STRICT_VARIABLE = 'REDIS_TEST_CLUSTER_STRICT';

/** `strict` among the options of the setup entry. It also applies to the nodes that the file's own code starts. */
export const suiteOptions: { strict: Strict | undefined } = { strict: undefined };

/**
 * @param given the option of one call. It overrides that of the setup entry, which overrides the variable.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function resolveStrict(given?: Strict, byDefault = true): boolean {
  const option = given ?? suiteOptions.strict;
  if (option != null) return option !== false;
  const text = process.env[STRICT_VARIABLE]?.trim();
  if (!text) return byDefault;
  return (
    text.toLowerCase() === 'latest' ||
    (parseBooleanText(text) ??
      throwInvalidArgument(STRICT_VARIABLE, `must be 1 or 0, got ${describeValue(text)}`))
  );
}
