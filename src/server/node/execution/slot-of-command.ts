/** Finds the hash slot of a command or transaction. */
import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { Transaction } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';

/** The slot of the command's first key, or null. */
export function slotOfCommand(command: KnownCommand, argv: readonly ByteString[]): number | null {
  const [position] = command.keyPositions(argv);
  return position === undefined ? null : hashSlotOfBytes(argv[position] as ByteString);
}

/** The slot of the first queued key (getNodeByQuery in cluster.c). */
export function slotOfQueue({ queue }: Transaction): number | null {
  for (const { command, argv } of queue) {
    const slot = slotOfCommand(command, argv);
    if (slot !== null) return slot;
  }
  return null;
}
