// Errors of pub/sub and MONITOR: pubsub.c and processCommand in server.c.

import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../byte-string.js';
import { ErrorReply } from '../reply.js';

const hasShardChannels = since('7.0');

export const MONITOR_MAY_NOT_BLOCK = new ErrorReply("ERR MONITOR isn't allowed for DENY BLOCKING client");

/** `name` in upper case: SSUBSCRIBE. */
export function notForDenyBlocking(name: ByteString): ErrorReply {
  return new ErrorReply(`ERR ${name} isn't allowed for a DENY BLOCKING client`);
}

/** A subscriber of RESP2 may do little else. `fullName` in lower case, with a bar before a subcommand. */
export function notForSubscribers(version: RedisVersion, fullName: ByteString): ErrorReply {
  if (!hasShardChannels(version))
    return new ErrorReply(
      `ERR Can't execute '${fullName.split('|')[0]}': only (P)SUBSCRIBE / (P)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
    );
  return new ErrorReply(
    `ERR Can't execute '${fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
  );
}
