/** Protocol errors in requests, after which the connection closes (processInputBuffer in networking.c). */
import type { ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

export const TOO_BIG_INLINE_REQUEST = protocolError('too big inline request');
export const UNBALANCED_QUOTES = protocolError('unbalanced quotes in request');
export const TOO_BIG_MULTIBULK_COUNT = protocolError('too big mbulk count string');
export const INVALID_MULTIBULK_LENGTH = protocolError('invalid multibulk length');
export const UNAUTHENTICATED_MULTIBULK_LENGTH = protocolError('unauthenticated multibulk length');
export const TOO_BIG_BULK_COUNT = protocolError('too big bulk count string');
export const INVALID_BULK_LENGTH = protocolError('invalid bulk length');
export const UNAUTHENTICATED_BULK_LENGTH = protocolError('unauthenticated bulk length');

export const INVALID_LINE_END = protocolError('invalid CRLF in request');

/** Never sent, because a master gets no replies. Its link is closed instead. */
export const MASTER_SENT_INLINE = protocolError('Master using the inline protocol. Desync?');

/** `got` is the character found instead of a bulk string's `$`. */
export function expectedDollar(got: ByteString): ErrorReply {
  return protocolError(`expected '$', got '${got}'`);
}

function protocolError(what: ByteString): ErrorReply {
  return new ErrorReply(`ERR Protocol error: ${what}`);
}
