/** The module's errors, and the limits of this implementation. */

import type { KnownCommand } from '../../commands/known-command.js';
import { since, until } from '../../releases/since.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';

/** An error of the search module. Unless a command catches it, the message becomes the reply. */
export class SearchError extends Error {}

export const MAX_QUERY_BYTES = 1024 * 1024;
export const MAX_QUERY_DEPTH = 256;
export const MAX_EXPRESSION_TOKENS = 4096;
export const MAX_STEPS = 1024;
/** The maximum total length of the values that format() inserts. */
export const MAX_STRING_BYTES = 1024 * 1024;
/** The maximum total length of the tags that HIGHLIGHT adds to one field. */
export const MAX_HIGHLIGHTED_BYTES = 16 * 1024 * 1024;
/** Redis's own limits on the fields of a schema. */
export const MAX_FIELDS = 1024;
export const MAX_TEXT_FIELDS = 128;

const INDEX_NOT_FOUND = 'SEARCH_INDEX_NOT_FOUND Index not found: ';
const hasErrorCodes = since({ redis: '8.8' });
const namesIndexLastInQueries = since({ redis: '8.6' });
const isRedisStack = until({ redis: '8.0' });

/**
 * Gives an error the wording of the node's release, because libraries match old texts such as 'Index already
 * exists' and 'Unknown Index name'.
 */
function worded(message: string, { version, fullName }: KnownCommand): string {
  if (hasErrorCodes(version)) return message;
  if (!message.startsWith(INDEX_NOT_FOUND)) return message.replace(/^SEARCH_[A-Z_]+ /, '');
  const name = message.slice(INDEX_NOT_FOUND.length);
  if (namesIndexLastInQueries(version) && /SEARCH|AGGREGATE/i.test(fullName)) return `No such index ${name}`;
  if (!isRedisStack(version) || /SEARCH|AGGREGATE|EXPLAIN|PROFILE/i.test(fullName))
    return `${name}: no such index`;
  return /DROP/i.test(fullName) ? 'Unknown Index name' : 'Unknown index name';
}

export function catchSearchErrors(command: KnownCommand, run: () => Reply): Reply {
  try {
    return run();
  } catch (error) {
    if (error instanceof SearchError) return new ErrorReply(worded(error.message, command));
    throw error;
  }
}

export function throwSearchError(message: string): never {
  throw new SearchError(message);
}

export function badArguments(message: string): never {
  return throwSearchError(`SEARCH_PARSE_ARGS ${message}`);
}

export function throwUnsupported(what: string): never {
  return throwSearchError(
    `ERR ${what} is not supported by redis-test-cluster; use a real server (the option engine)`,
  );
}

export function overLimit(what: string, limit: number): never {
  return throwSearchError(`ERR ${what} exceeds ${limit}, the limit of redis-test-cluster`);
}

export function noSuchIndex(name: string): never {
  return throwSearchError(INDEX_NOT_FOUND + name);
}
