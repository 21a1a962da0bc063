/**
 * Recognizes errors from a Redis client or a socket. Only their messages count as evidence, because an
 * application can say "timed out" about anything.
 */

import { isClientOrDependencyFile } from '../../runtime/client-files.js';
import { isAssertion } from '../failure-id.js';
import { thrownMessageOf } from '../report/error-text.js';
import { userFramesIn } from '../stack-frames.js';

const MAX_CAUSES = 4;

/** The name and message of the error, or of one of its causes, if a client created it. Otherwise it is empty. */
export function clientErrorText(error: unknown, readStack: (stack: unknown) => string = String): string {
  let one = error;
  for (let depth = 0; depth < MAX_CAUSES && one != null && !isAssertion(one); depth++) {
    const { name, cause } = Object(one) as Partial<Error>;
    if (isFromClient(one, readStack)) return `${name} ${thrownMessageOf(one)}`;
    one = cause;
  }
  return '';
}

function isFromClient(error: unknown, readStack: (stack: unknown) => string): boolean {
  const { name, stack, syscall } = Object(error) as Partial<NodeJS.ErrnoException>;
  if (syscall !== undefined) return /^(?:connect|read|write)$/.test(syscall);
  // Recognize the error replies of node-redis by their class name, because they have no stack trace.
  if (name !== undefined && stack === undefined)
    return /(?:Simple|Blob)Error|ErrorReply/.test(Object(error).constructor?.name);
  return isClientOrDependencyFile(userFramesIn(readStack(stack))[0]?.file ?? '');
}
