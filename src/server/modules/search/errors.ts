/** The module's errors, and the limits of this implementation. */
import { ErrorReply, type Reply } from '../../resp/reply.js';

/** Thrown anywhere in this folder; the command replies with the message. */
export class SearchError extends Error {}

export const MAX_QUERY_BYTES = 1024 * 1024;
export const MAX_DEPTH = 256;
export const MAX_EXPRESSION_TOKENS = 4096;
export const MAX_STEPS = 1024;
/** Of a string that an expression builds. */
export const MAX_STRING_BYTES = 1024 * 1024;
/** Of the tags that HIGHLIGHT adds to one field. */
export const MAX_HIGHLIGHTED_BYTES = 16 * 1024 * 1024;
/** As in Redis. */
export const MAX_FIELDS = 1024;
export const MAX_TEXT_FIELDS = 128;

export function replying(run: () => Reply): Reply {
  try {
    return run();
  } catch (error) {
    if (error instanceof SearchError) return new ErrorReply(error.message);
    throw error;
  }
}

export function fail(message: string): never {
  throw new SearchError(message);
}

export function badArguments(message: string): never {
  return fail(`SEARCH_PARSE_ARGS ${message}`);
}

export function unsupported(what: string): never {
  return fail(`ERR ${what} is not supported by redis-test-cluster; use a real server (the option engine)`);
}

export function overLimit(what: string, limit: number): never {
  return fail(`ERR ${what} exceeds ${limit}, the limit of redis-test-cluster`);
}

export function noSuchIndex(name: string): never {
  return fail(`SEARCH_INDEX_NOT_FOUND Index not found: ${name}`);
}
