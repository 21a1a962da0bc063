/** Requests as a client, a master to its replicas or an AOF writes them: an array of bulk strings. */
import type { ByteString } from './byte-string.js';
import { bulksOf, type LongArgv } from './long-bytes.js';
import { addPiece } from './pieces.js';
import { encodeArrayHeader, encodeBulk, encodeBulkHeader } from './reply-encoder.js';

/** Encodes a request as one string. For user data, which may be too long, use `requestPieces`. */
export function encodeRequest(argv: readonly ByteString[]): ByteString {
  let bytes = encodeArrayHeader(argv.length);
  for (const argument of argv) bytes += encodeBulk(argument);
  return bytes;
}

/** Encodes a request of any length, usually as one piece. @param pieces the list to append to. */
export function requestPieces(argv: LongArgv, pieces: ByteString[] = []): ByteString[] {
  addPiece(pieces, encodeArrayHeader(argv.length));
  for (const bulk of bulksOf(argv)) {
    addPiece(pieces, encodeBulkHeader(bulk.length));
    addPiece(pieces, bulk);
    addPiece(pieces, '\r\n');
  }
  return pieces;
}
