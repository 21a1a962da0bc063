/**
 * Turns the bytes of one bus packet into a message. A packet that Redis would ignore is reported as dropped, with the
 * warning that Redis would log, if any.
 */
import { asBuffer, type SliceableBuffer } from '../../resp/byte-string.js';
import {
  BUS_MESSAGE_TYPES,
  type BusMessage,
  type BusMessageType,
  type MessageHeader,
  type ModuleMessage,
  type PublishMessage,
} from '../bus/message.js';
import { SlotSet } from '../slots/slot-bitmap.js';
import { decodeExtensions } from './extensions-codec.js';
import { readGossip } from './gossip-codec.js';
import { PLACEHOLDER_HEADER, readHeader } from './header-codec.js';
import { readId, readSlots, readU64 } from './packet-fields.js';
import {
  BUS_PROTOCOL_VERSION,
  BUS_SIGNATURE,
  FAIL_LENGTH,
  GOSSIP_ENTRY_LENGTH,
  HEADER_LENGTH,
  HeaderOffset,
  LIGHT_HEADER_BIT,
  LIGHT_HEADER_LENGTH,
  MessageFlag,
  ModuleOffset,
  PublishOffset,
  UPDATE_LENGTH,
  UpdateOffset,
} from './packet-layout.js';

const TAKES_EXTENSIONS = { takesExtensions: true } as const;

export type DropReason = 'signature' | 'version' | 'length' | 'extension' | 'unknown-type';

export interface DroppedPacket {
  readonly dropped: DropReason;
  /** The type under which the packet is counted, which Redis does before checking it; null if it is not counted. */
  readonly type: BusMessageType | null;
  /** The warning that Redis logs; null if none. */
  readonly warning: string | null;
  /**
   * The header if it is a full one and the type is unknown, otherwise null. Redis still updates a known sender's time,
   * epochs and offset.
   */
  readonly header: MessageHeader | null;
}

/**
 * @param packet one whole packet, as PacketReader cuts it.
 * @param previousSlots the slots of the last message on the same link: an equal bitmap is not stored again.
 */
export function decodeMessage(
  packet: Uint8Array,
  previousSlots: SlotSet = SlotSet.EMPTY,
): BusMessage | DroppedPacket {
  const bytes = asBuffer(packet);
  if (isLight(bytes)) return decodeLight(bytes);
  if (bytes.length < HEADER_LENGTH) return dropped('length', null);
  if (bytes.latin1Slice(0, BUS_SIGNATURE.length) !== BUS_SIGNATURE) return dropped('signature', null);
  const typeNumber = bytes.readUInt16BE(HeaderOffset.TYPE);
  const type = BUS_MESSAGE_TYPES[typeNumber] ?? null;
  if (bytes.readUInt32BE(HeaderOffset.TOTAL_LENGTH) !== bytes.length) return dropped('length', type);
  if (bytes.readUInt16BE(HeaderOffset.VERSION) !== BUS_PROTOCOL_VERSION) return dropped('version', type);
  const header = (): MessageHeader => readHeader(bytes, previousSlots);

  switch (type) {
    case 'ping':
    case 'pong':
    case 'meet':
      return decodePing(bytes, type, header);
    case 'fail':
      if (bytes.length !== FAIL_LENGTH) return wrongLength(bytes, type, FAIL_LENGTH);
      return { ...header(), type, failedNode: readId(bytes, HEADER_LENGTH) };
    case 'publish':
    case 'publishshard':
      return decodePublish(bytes, type, HEADER_LENGTH, header);
    case 'auth-req':
    case 'auth-ack':
    case 'mfstart':
      if (bytes.length !== HEADER_LENGTH) return wrongLength(bytes, type, HEADER_LENGTH);
      return { ...header(), type };
    case 'update':
      if (bytes.length !== UPDATE_LENGTH) return wrongLength(bytes, type, UPDATE_LENGTH);
      return {
        ...header(),
        type,
        subject: readId(bytes, UpdateOffset.ID),
        subjectConfigEpoch: readU64(bytes, UpdateOffset.CONFIG_EPOCH),
        subjectSlots: readSlots(bytes, UpdateOffset.SLOTS, previousSlots),
      };
    case 'module':
      return decodeModule(bytes, type, HEADER_LENGTH, header);
    case null: {
      const warning = `Received unknown packet type: ${typeNumber}`;
      return { dropped: 'unknown-type', type, warning, header: header() };
    }
  }
}

function isLight(bytes: SliceableBuffer): boolean {
  return (
    bytes.length >= LIGHT_HEADER_LENGTH && (bytes.readUInt16BE(HeaderOffset.TYPE) & LIGHT_HEADER_BIT) !== 0
  );
}

/** Decodes a packet with Valkey's light header, which only PUBLISH, SPUBLISH and MODULE may use. */
function decodeLight(bytes: SliceableBuffer): BusMessage | DroppedPacket {
  const type = BUS_MESSAGE_TYPES[bytes.readUInt16BE(HeaderOffset.TYPE) & ~LIGHT_HEADER_BIT] ?? null;
  const header = (): MessageHeader => PLACEHOLDER_HEADER;
  let message: BusMessage | DroppedPacket;
  if (type === 'publish' || type === 'publishshard')
    message = decodePublish(bytes, type, LIGHT_HEADER_LENGTH, header);
  else if (type === 'module') message = decodeModule(bytes, type, LIGHT_HEADER_LENGTH, header);
  else return dropped('unknown-type', type);
  return 'dropped' in message ? message : { ...message, light: true };
}

/** Decodes PUBLISH or SPUBLISH. `start` is the length of the header, full or light. */
function decodePublish(
  bytes: SliceableBuffer,
  type: PublishMessage['type'],
  start: number,
  header: () => MessageHeader,
): PublishMessage | DroppedPacket {
  const channelStart = start + PublishOffset.CHANNEL - HEADER_LENGTH;
  if (bytes.length < channelStart) return wrongLength(bytes, type, channelStart);
  const channelEnd = channelStart + bytes.readUInt32BE(start);
  const end = channelEnd + bytes.readUInt32BE(start + PublishOffset.PAYLOAD_LENGTH - HEADER_LENGTH);
  if (bytes.length !== end) return wrongLength(bytes, type, end);
  const channel = bytes.latin1Slice(channelStart, channelEnd);
  return { ...header(), type, channel, payload: bytes.latin1Slice(channelEnd, end) };
}

function decodeModule(
  bytes: SliceableBuffer,
  type: 'module',
  start: number,
  header: () => MessageHeader,
): ModuleMessage | DroppedPacket {
  const shift = start - HEADER_LENGTH;
  const payloadStart = ModuleOffset.PAYLOAD + shift;
  if (bytes.length < payloadStart) return wrongLength(bytes, type, payloadStart);
  const end = payloadStart + bytes.readUInt32BE(ModuleOffset.PAYLOAD_LENGTH + shift);
  if (bytes.length !== end) return wrongLength(bytes, type, end);
  return {
    ...header(),
    type,
    moduleId: bytes.readBigUInt64LE(ModuleOffset.ID + shift),
    moduleType: bytes[ModuleOffset.TYPE + shift] ?? 0,
    payload: bytes.latin1Slice(payloadStart, end),
  };
}

function decodePing(
  bytes: SliceableBuffer,
  type: 'ping' | 'pong' | 'meet',
  header: () => MessageHeader,
): BusMessage | DroppedPacket {
  const gossipCount = bytes.readUInt16BE(HeaderOffset.GOSSIP_COUNT);
  const gossipEnd = HEADER_LENGTH + gossipCount * GOSSIP_ENTRY_LENGTH;
  if (gossipEnd > bytes.length) return wrongLength(bytes, type, gossipEnd);
  // Without the EXTENSIONS flag, Redis does not check the extensions, and a well-formed packet has none.
  const hasExtensions = ((bytes[HeaderOffset.MESSAGE_FLAGS] ?? 0) & MessageFlag.EXTENSIONS) !== 0;
  const extensionCount = hasExtensions ? bytes.readUInt16BE(HeaderOffset.EXTENSION_COUNT) : 0;
  const decoded = decodeExtensions(bytes, gossipEnd, extensionCount);
  if ('broken' in decoded) {
    const warning =
      decoded.broken === 'padding'
        ? `Received a ${type} packet without proper padding (${decoded.length} bytes)`
        : `Received invalid ${type} packet with extension data that exceeds total packet length (${bytes.length})`;
    return dropped('extension', type, warning);
  }
  if (decoded.end !== bytes.length) return wrongLength(bytes, type, decoded.end);
  return {
    ...header(),
    type,
    gossip: readGossip(bytes, gossipCount),
    extensions: decoded.extensions,
    ...(hasExtensions && extensionCount === 0 && TAKES_EXTENSIONS),
  };
}

function dropped(
  reason: DropReason,
  type: BusMessageType | null,
  warning: string | null = null,
): DroppedPacket {
  return { dropped: reason, type, warning, header: null };
}

function wrongLength(bytes: Buffer, type: BusMessageType, expected: number): DroppedPacket {
  const warning = `Received invalid ${type} packet of length ${bytes.length} but expected length ${expected}`;
  return dropped('length', type, warning);
}
