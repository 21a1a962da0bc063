/** The layout of cluster bus packets (cluster.h of Redis 7.2). Offsets and sizes in bytes, integers are big-endian. */
import { SLOT_BITMAP_BYTES } from '../constants.js';

export const BUS_SIGNATURE = 'RCmb';
export const BUS_PROTOCOL_VERSION = 1;
/** The bytes of the signature and total length, which suffice to split a stream into packets. */
export const PACKET_PREFIX_LENGTH = 8;
/** The length of the full header, which is also the shortest packet that has one. */
export const HEADER_LENGTH = 2256;
/** Valkey's light header for frequent messages: signature, length, version, zero, type, zero. */
export const LIGHT_HEADER_LENGTH = 16;
/** The bit of the type field that marks a light header. */
export const LIGHT_HEADER_BIT = 0x8000;
export const IP_FIELD_LENGTH = 46;

export const HeaderOffset = {
  SIGNATURE: 0,
  TOTAL_LENGTH: 4,
  VERSION: 8,
  PORT: 10,
  TYPE: 12,
  GOSSIP_COUNT: 14,
  CURRENT_EPOCH: 16,
  CONFIG_EPOCH: 24,
  REPLICATION_OFFSET: 32,
  SENDER: 40,
  SLOTS: 80,
  REPLICA_OF: 2128,
  IP: 2168,
  EXTENSION_COUNT: 2214,
  SECONDARY_PORT: 2246,
  BUS_PORT: 2248,
  FLAGS: 2250,
  STATE: 2252,
  MESSAGE_FLAGS: 2253,
} as const;

/** Bits of the first message flags byte; the other two bytes are zero. */
export const MessageFlag = {
  PAUSED: 1,
  FORCE_ACK: 2,
  EXTENSIONS: 4,
} as const;

export const GOSSIP_ENTRY_LENGTH = 104;

export const GossipOffset = {
  ID: 0,
  PING_SENT: 40,
  PONG_RECEIVED: 44,
  IP: 48,
  PORT: 94,
  BUS_PORT: 96,
  FLAGS: 98,
  SECONDARY_PORT: 100,
} as const;

export const FAIL_LENGTH = HEADER_LENGTH + 40;

export const UpdateOffset = {
  CONFIG_EPOCH: HEADER_LENGTH,
  ID: HEADER_LENGTH + 8,
  SLOTS: HEADER_LENGTH + 48,
} as const;
export const UPDATE_LENGTH = UpdateOffset.SLOTS + SLOT_BITMAP_BYTES;

export const PublishOffset = {
  CHANNEL_LENGTH: HEADER_LENGTH,
  PAYLOAD_LENGTH: HEADER_LENGTH + 4,
  CHANNEL: HEADER_LENGTH + 8,
} as const;

export const ModuleOffset = {
  ID: HEADER_LENGTH,
  PAYLOAD_LENGTH: HEADER_LENGTH + 8,
  TYPE: HEADER_LENGTH + 12,
  PAYLOAD: HEADER_LENGTH + 13,
} as const;
