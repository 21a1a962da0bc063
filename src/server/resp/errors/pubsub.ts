// Errors of pub/sub and MONITOR: pubsub.c and processCommand in server.c.

import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

const hasShardChannels = since('7.0');

export const MONITOR_MAY_NOT_BLOCK = new ErrorReply("ERR MONITOR isn't allowed for DENY BLOCKING client");

/** `name` is the command in upper case, such as SSUBSCRIBE. */
export function notForDenyBlocking(name: ByteString): ErrorReply {
  return new ErrorReply(`ERR ${name} isn't allowed for a DENY BLOCKING client`);
}

/** For a command that a RESP2 subscriber may not send. `fullName` is in lower case, such as `config|set`. */
export function notForSubscribers(version: RedisVersion, fullName: ByteString): ErrorReply {
  if (!hasShardChannels(version))
    return new ErrorReply(
      `ERR Can't execute '${fullName.split('|')[0]}': only (P)SUBSCRIBE / (P)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
    );
  return new ErrorReply(
    `ERR Can't execute '${fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
  );
}
