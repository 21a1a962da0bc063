/** The fast path for finding a request's hash slot, which covers most commands. */
import { hashSlotOfBytes } from '../../../fixtures/key-slot.js';
import type { ByteString } from '../resp/byte-string.js';
import type { KnownCommand } from './known-command.js';

/**
 * The keys' slot, if they are at fixed positions and share one; otherwise null, and the general routing
 * decides.
 */
export function slotOfFixedKeys(
  { firstKey, lastKey, keyStep }: KnownCommand,
  argv: readonly ByteString[],
): number | null {
  if (firstKey === 0 || firstKey >= argv.length) return null;
  const slot = hashSlotOfBytes(argv[firstKey] as ByteString);
  const last = lastKey < 0 ? argv.length + lastKey : Math.min(lastKey, argv.length - 1);
  for (let position = firstKey + keyStep; position <= last; position += keyStep) {
    if (hashSlotOfBytes(argv[position] as ByteString) !== slot) return null;
  }
  return slot;
}
