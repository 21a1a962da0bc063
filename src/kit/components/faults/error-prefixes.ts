/** Errors that a test names by their first word, with the text that Redis gives them. */

import type { ErrorPrefix } from '../../../api/types/client-faults.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { toByteString } from '../../../server/resp/byte-string.js';
import * as errors from '../../../server/resp/errors/index.js';
import { ErrorReply } from '../../../server/resp/reply.js';

const TEXTS: Readonly<Record<ErrorPrefix, ErrorReply>> = {
  LOADING: errors.LOADING,
  TRYAGAIN: errors.TRY_AGAIN,
  CLUSTERDOWN: errors.CLUSTER_DOWN,
  MASTERDOWN: errors.MASTER_DOWN,
  READONLY: errors.READONLY_REPLICA,
  BUSY: new ErrorReply(
    'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.',
  ),
  OOM: errors.OUT_OF_MEMORY,
  NOAUTH: errors.NO_AUTH,
  NOREPLICAS: errors.NO_REPLICAS,
  NOSCRIPT: errors.NO_SCRIPT,
  CROSSSLOT: errors.CROSS_SLOT,
};

/**
 * Builds an error reply from a known prefix, such as LOADING, or from a full text.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function errorReplyOf(given: string): ErrorReply {
  if (given.trim() === '')
    throwInvalidArgument(
      'inject()',
      `error must be one of ${Object.keys(TEXTS).join(', ')} or a full error such as 'ERR no', got an empty string`,
    );
  return Object.hasOwn(TEXTS, given) ? TEXTS[given as ErrorPrefix] : new ErrorReply(toByteString(given));
}
