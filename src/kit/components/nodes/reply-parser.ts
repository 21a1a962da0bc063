/** Parses the replies of command(). A module of its own, so that the package loads redis-parser only with the first one. */
import RedisParser from 'redis-parser';
import { MAX_VALUE_NESTING } from '../../../base/arguments.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { ReplyDecoder } from '../../../server/resp/reply-decoder.js';

/** A reply from the parser: strings are Buffers, and integers are decimal strings. */
export type ParsedReply = Buffer | string | null | ParsedReply[];

interface ReplyListener {
  onReply(reply: ParsedReply): void;
  /** One command has failed. */
  onError(text: string): void;
  /** No further reply can be read. */
  onFatalError(text: string): void;
}

/** Returns the function that takes the bytes of a connection. */
export function parseReplies({ onReply, onError, onFatalError }: ReplyListener): (bytes: ByteString) => void {
  const parser = new RedisParser({
    returnBuffers: true,
    stringNumbers: true,
    returnReply: onReply,
    returnError: (error: Error) => onError(error.message),
    returnFatalError: (error: Error) => onFatalError(error.message),
  });
  // redis-parser is recursive, so it gets only the replies that fit on the stack.
  const decoder: ReplyDecoder = new ReplyDecoder((frame) => {
    if (decoder.nesting > MAX_VALUE_NESTING)
      onError(
        `the command has run, but its reply nests more than ${MAX_VALUE_NESTING} levels deep. Use a Redis client to read it.`,
      );
    else for (const piece of frame) parser.execute(Buffer.from(piece, 'latin1'));
  });
  return (bytes) => {
    decoder.push(bytes);
    if (decoder.error !== null) onFatalError(decoder.error);
  };
}
