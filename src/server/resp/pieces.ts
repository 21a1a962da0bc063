/** Stores bytes as a list of byte strings, for data that may not fit into one string. */
import { type ByteString, bytesToByteString } from './byte-string.js';
import type { Bulk } from './long-bytes.js';
import { LONGEST_STRING } from './longest-string.js';

const PIECE_BYTES = Math.floor(LONGEST_STRING / 8);

/** Appends a bulk, joining it to the last piece if both are short. */
export function addPiece(pieces: ByteString[], bulk: Bulk): void {
  const last = pieces.length - 1;
  if (typeof bulk !== 'string') {
    for (let start = 0; start < bulk.length; start += PIECE_BYTES)
      pieces.push(bytesToByteString(bulk.bytes.subarray(start, start + PIECE_BYTES)));
  } else if (last >= 0 && pieces[last]!.length + bulk.length <= PIECE_BYTES) {
    pieces[last] += bulk;
  } else {
    pieces.push(bulk);
  }
}

export function lengthOfPieces(pieces: readonly ByteString[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

export function piecesToBytes(pieces: readonly ByteString[]): Buffer {
  const bytes = Buffer.allocUnsafe(lengthOfPieces(pieces));
  let end = 0;
  for (const piece of pieces) end += bytes.write(piece, end, piece.length, 'latin1');
  return bytes;
}
