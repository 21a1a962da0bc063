/** Iterates over the keys of a real server with SCAN. */
import type { BufferReply, CommandArgument } from '../../../api/types/nodes.js';
import { type ByteString, byteStringToBytes, bytesToByteString } from '../../../server/resp/byte-string.js';
import { globMatches } from '../../../server/structures/glob.js';

/** The number of keys that the server examines per round trip. */
const COUNT = 2000;

/**
 * Yields the names of each reply that match the pattern or equal it. SCAN can return a name more than once.
 * @param run sends one command to the server.
 */
export async function* scanKeys(
  run: (command: readonly CommandArgument[]) => Promise<BufferReply>,
  pattern: ByteString,
): AsyncGenerator<ByteString[]> {
  const ownName = globMatches(pattern, pattern) ? [] : [pattern.replace(/[*?[\\]/g, '\\$&')];
  for (const match of [pattern, ...ownName]) {
    let cursor = '0';
    do {
      const reply = await run(['SCAN', cursor, 'MATCH', byteStringToBytes(match), 'COUNT', COUNT]);
      const [next, found] = reply as [Buffer, Buffer[]];
      yield found.map(bytesToByteString);
      cursor = String(next);
    } while (cursor !== '0');
  }
}
