/**
 * Reads and writes the packet fields that Buffer has no methods for: 64-bit integers as numbers, padded text, node ids,
 * slot bitmaps.
 */
import { asCString, type SliceableBuffer } from '../../resp/byte-string.js';
import { NODE_ID_LENGTH, SLOT_BITMAP_BYTES } from '../constants.js';
import { SlotSet } from '../slots/slot-bitmap.js';

const TWO_POW_32 = 0x1_0000_0000;

/**
 * Reads a u64. Values above 2^53 - 1, which no cluster reaches by itself, are read as 2^53 - 1, so the packet is still
 * processed, as in Redis.
 */
export function readU64(packet: Buffer, offset: number): number {
  const value = packet.readUInt32BE(offset) * TWO_POW_32 + packet.readUInt32BE(offset + 4);
  return Math.min(value, Number.MAX_SAFE_INTEGER);
}

/** Reads a signed 64-bit integer, such as a replication offset, and clamps it to ±(2^53 - 1). */
export function readI64(packet: Buffer, offset: number): number {
  const value = packet.readInt32BE(offset) * TWO_POW_32 + packet.readUInt32BE(offset + 4);
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(value, Number.MAX_SAFE_INTEGER));
}

/** Writes an integer of up to 2^53 - 1 as 64 bits, a negative one in two's complement. */
export function write64(packet: Buffer, offset: number, value: number): void {
  packet.writeInt32BE(Math.floor(value / TWO_POW_32) | 0, offset);
  packet.writeInt32BE(value | 0, offset + 4);
}

/** Reads text from a NUL-padded field of `length` bytes, whose last byte is reserved for a NUL. */
export function readPaddedText(packet: SliceableBuffer, offset: number, length: number): string {
  // A fast path, because a header's IP field is usually empty.
  if (packet[offset] === 0) return '';
  return asCString(packet.latin1Slice(offset, offset + length - 1));
}

export function writePaddedText(packet: Buffer, offset: number, length: number, text: string): void {
  packet.write(text, offset, length - 1, 'latin1');
}

/** Reads a node or shard id: 40 bytes, which are not validated here. */
export function readId(packet: SliceableBuffer, offset: number): string {
  return packet.latin1Slice(offset, offset + NODE_ID_LENGTH);
}

export function writeId(packet: Buffer, offset: number, id: string): void {
  packet.write(id, offset, NODE_ID_LENGTH, 'latin1');
}

/** Reads a slot bitmap. Returns `previous` if that is equal, which saves memory. */
export function readSlots(packet: Buffer, offset: number, previous: SlotSet): SlotSet {
  const bytes = packet.subarray(offset, offset + SLOT_BITMAP_BYTES);
  for (const known of [previous, SlotSet.EMPTY]) {
    if (Buffer.compare(bytes, known.bytes) === 0) return known;
  }
  // Copy into a plain Uint8Array: Buffer's slice() returns a view, which would keep the packet in memory.
  return new SlotSet(new Uint8Array(bytes));
}
