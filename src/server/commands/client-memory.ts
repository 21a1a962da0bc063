/**
 * The memory that a real server would use for a client: its buffers as in CLIENT LIST, and their sum (getClientMemoryUsage
 * in networking.c).
 */
import type { RedisVersion } from '../releases/releases.js';
import { perRelease, until } from '../releases/since.js';
import { bulksOf } from '../resp/long-bytes.js';
import { allocationSize, dictTableBytes } from '../structures/allocation-size.js';
import type { Session } from './session.js';

interface ClientRoom {
  readonly query: number;
  readonly reply: number;
  readonly smallestReply: number;
  readonly client: number;
}

/** The initial sizes of a client's buffers and struct, in bytes. */
export const initialClientSizes = perRelease<ClientRoom>(
  { query: 16368, reply: 16392, smallestReply: 1032, client: 800 },
  [until('7.2'), { query: 20456, reply: 16384, smallestReply: 1024, client: 792 }],
);

/** The size of a reply block, including its allocation's slack. */
const PIECE_BYTES = 20_464;
const PIECE_OVERHEAD = 40;
/** The block size of the replication buffer. */
const STREAM_PIECE_BYTES = 16_384;
const STREAM_PIECE_OVERHEAD = 64;
const POINTER_BYTES = 8;
const MULTI_COMMAND_BYTES = 24;
const DICT_ENTRY_BYTES = 24;
const WATCHED_KEY_BYTES = 24 + 56;

export interface OutputBytes {
  readonly pieces: number;
  readonly bytes: number;
}

const NO_OUTPUT: OutputBytes = { pieces: 0, bytes: 0 };

/** The output beyond the static reply buffer. For a replica all output counts, because it is in the replication buffer. */
export function outputBytesOf(session: Session): OutputBytes {
  const pending = session.pendingBytes;
  if (session.isReplica && session.isMonitor !== true) {
    const pieces = Math.ceil(pending / STREAM_PIECE_BYTES);
    return { pieces, bytes: pending + pieces * STREAM_PIECE_OVERHEAD };
  }
  const beyond = pending - session.replyRoom;
  if (beyond <= 0) return NO_OUTPUT;
  const pieces = Math.ceil(beyond / PIECE_BYTES);
  return { pieces, bytes: pieces * (PIECE_BYTES + PIECE_OVERHEAD) };
}

/**
 * The client's total memory, without the current command.
 * @param output its output bytes, if the caller has them already.
 */
export function clientMemoryOf(
  session: Session,
  version: RedisVersion,
  output: OutputBytes = outputBytesOf(session),
): number {
  const { transaction, subscriptions, tracking } = session;
  let bytes =
    initialClientSizes(version).client + session.replyRoom + session.queryRoom + session.argumentBytes;
  bytes += output.bytes;
  if (transaction !== null) bytes += transaction.bytes + MULTI_COMMAND_BYTES * transaction.queue.length;
  if (subscriptions) {
    for (const { size } of [subscriptions.channels, subscriptions.patterns, subscriptions.shardChannels]) {
      bytes += DICT_ENTRY_BYTES * size + dictTableBytes(size);
    }
  }
  bytes += WATCHED_KEY_BYTES * session.watchedKeys.size;
  return bytes + (tracking?.prefixes.length ?? 0) * POINTER_BYTES;
}

/** The query buffer's allocation for this much input. */
export function queryBufferSizeFor(bytes: number, version: RedisVersion): number {
  const { query } = initialClientSizes(version);
  return bytes <= query ? query : allocationSize(bytes);
}

/** The bytes that the arguments of a running or queued command use. */
export function argumentBytes(argv: readonly string[]): number {
  let bytes = POINTER_BYTES * argv.length;
  for (const argument of bulksOf(argv)) bytes += argument.length;
  return bytes;
}
