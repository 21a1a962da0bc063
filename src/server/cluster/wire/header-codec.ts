/** Encodes and decodes the 2256-byte header of bus packets, which describes the sender. */
import type { SliceableBuffer } from '../../resp/byte-string.js';
import type { MessageHeader } from '../bus/message.js';
import { NODE_ID_LENGTH } from '../constants.js';
import { SlotSet } from '../slots/slot-bitmap.js';
import {
  readI64,
  readId,
  readPaddedText,
  readSlots,
  readU64,
  write64,
  writeId,
  writePaddedText,
} from './packet-fields.js';
import {
  BUS_PROTOCOL_VERSION,
  BUS_SIGNATURE,
  HeaderOffset,
  IP_FIELD_LENGTH,
  LIGHT_HEADER_BIT,
  MessageFlag,
} from './packet-layout.js';

const NO_NODE = '\0'.repeat(NODE_ID_LENGTH);

/** The header fields that depend on the payload. */
export interface PayloadHeaderFields {
  /** Index in MESSAGE_TYPES. */
  readonly type: number;
  readonly gossipCount: number;
  readonly extensionCount: number;
  /** Sets the EXTENSIONS flag to advertise support, even if the packet has no extension. */
  readonly takesExtensions: boolean;
}

/** Writes the header into a zeroed packet of its final length. */
export function writeHeader(packet: Buffer, header: MessageHeader, frame: PayloadHeaderFields): void {
  packet.write(BUS_SIGNATURE, HeaderOffset.SIGNATURE, 'latin1');
  packet.writeUInt32BE(packet.length, HeaderOffset.TOTAL_LENGTH);
  packet.writeUInt16BE(BUS_PROTOCOL_VERSION, HeaderOffset.VERSION);
  packet.writeUInt16BE(header.port, HeaderOffset.PORT);
  packet.writeUInt16BE(frame.type, HeaderOffset.TYPE);
  packet.writeUInt16BE(frame.gossipCount, HeaderOffset.GOSSIP_COUNT);
  write64(packet, HeaderOffset.CURRENT_EPOCH, header.currentEpoch);
  write64(packet, HeaderOffset.CONFIG_EPOCH, header.configEpoch);
  write64(packet, HeaderOffset.REPLICATION_OFFSET, header.offset);
  writeId(packet, HeaderOffset.SENDER, header.sender);
  packet.set(header.slots.bytes, HeaderOffset.SLOTS);
  if (header.replicaOf !== null) writeId(packet, HeaderOffset.REPLICA_OF, header.replicaOf);
  writePaddedText(packet, HeaderOffset.IP, IP_FIELD_LENGTH, header.ip);
  packet.writeUInt16BE(frame.extensionCount, HeaderOffset.EXTENSION_COUNT);
  packet.writeUInt16BE(header.secondaryPort, HeaderOffset.SECONDARY_PORT);
  packet.writeUInt16BE(header.busPort, HeaderOffset.BUS_PORT);
  packet.writeUInt16BE(header.flags, HeaderOffset.FLAGS);
  packet[HeaderOffset.STATE] = header.stateOk ? 0 : 1;
  packet[HeaderOffset.MESSAGE_FLAGS] =
    (header.paused ? MessageFlag.PAUSED : 0) |
    (header.forceAck ? MessageFlag.FORCE_ACK : 0) |
    (frame.extensionCount > 0 || frame.takesExtensions ? MessageFlag.EXTENSIONS : 0);
}

/** Writes a light header into a packet that has its final length. */
export function writeLightHeader(packet: Buffer, type: number): void {
  packet.write(BUS_SIGNATURE, HeaderOffset.SIGNATURE, 'latin1');
  packet.writeUInt32BE(packet.length, HeaderOffset.TOTAL_LENGTH);
  packet.writeUInt16BE(BUS_PROTOCOL_VERSION, HeaderOffset.VERSION);
  packet.writeUInt16BE(type | LIGHT_HEADER_BIT, HeaderOffset.TYPE);
}

/** The placeholder header for light messages, which say nothing about their sender. */
export const PLACEHOLDER_HEADER: MessageHeader = {
  sender: '',
  currentEpoch: 0,
  configEpoch: 0,
  offset: 0,
  slots: SlotSet.EMPTY,
  replicaOf: null,
  ip: '',
  port: 0,
  secondaryPort: 0,
  busPort: 0,
  flags: 0,
  stateOk: true,
  paused: false,
  forceAck: false,
};

/** Reads the header of a packet of at least 2256 bytes. @param previousSlots see readSlots. */
export function readHeader(packet: SliceableBuffer, previousSlots: SlotSet): MessageHeader {
  const messageFlags = packet[HeaderOffset.MESSAGE_FLAGS] ?? 0;
  const replicaOf = readId(packet, HeaderOffset.REPLICA_OF);
  return {
    sender: readId(packet, HeaderOffset.SENDER),
    currentEpoch: readU64(packet, HeaderOffset.CURRENT_EPOCH),
    configEpoch: readU64(packet, HeaderOffset.CONFIG_EPOCH),
    offset: readI64(packet, HeaderOffset.REPLICATION_OFFSET),
    slots: readSlots(packet, HeaderOffset.SLOTS, previousSlots),
    replicaOf: replicaOf === NO_NODE ? null : replicaOf,
    ip: readPaddedText(packet, HeaderOffset.IP, IP_FIELD_LENGTH),
    port: packet.readUInt16BE(HeaderOffset.PORT),
    secondaryPort: packet.readUInt16BE(HeaderOffset.SECONDARY_PORT),
    busPort: packet.readUInt16BE(HeaderOffset.BUS_PORT),
    flags: packet.readUInt16BE(HeaderOffset.FLAGS),
    stateOk: packet[HeaderOffset.STATE] === 0,
    paused: (messageFlags & MessageFlag.PAUSED) !== 0,
    forceAck: (messageFlags & MessageFlag.FORCE_ACK) !== 0,
  };
}
