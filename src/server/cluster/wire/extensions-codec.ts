/**
 * Encodes and decodes the ping extensions: hostname, nodename, forgotten nodes, shard id, and what Valkey added, each
 * in a block that is a multiple of 8 bytes long. Redis 7.0 knows the hostname only.
 */
import type { RedisVersion } from '../../releases/releases.js';
import { until } from '../../releases/since.js';
import { asCString, type SliceableBuffer } from '../../resp/byte-string.js';
import type { PingExtensions } from '../bus/message.js';
import { NODE_ID_LENGTH } from '../constants.js';
import { readId, readU64, write64, writeId } from './packet-fields.js';

const knowsHostnameOnly = until('7.2');

const ExtensionType = {
  HOSTNAME: 0,
  NODENAME: 1,
  FORGOTTEN_NODE: 2,
  SHARD_ID: 3,
  CLIENT_IPV4: 4,
  CLIENT_IPV6: 5,
  CLIENT_PORT: 6,
  CLIENT_TLS_PORT: 7,
  AVAILABILITY_ZONE: 8,
} as const;

const ALIGNMENT = 8;
/** Each extension begins with its total length (u32), its type (u16) and two zero bytes. */
const PREFIX_LENGTH = 8;
const FORGOTTEN_NODE_LENGTH = PREFIX_LENGTH + NODE_ID_LENGTH + 8;
const SHARD_ID_LENGTH = PREFIX_LENGTH + NODE_ID_LENGTH;
const PORT_LENGTH = PREFIX_LENGTH + ALIGNMENT;
/** The longest valid extension, because Redis handles these lengths in 16 bits. */
const MAX_LENGTH = 0xffff;

/**
 * Encodes one block per extension, in the order in which Redis writes them. Empty names are left out, as Redis does.
 */
export function encodeExtensions(extensions: PingExtensions, version: RedisVersion): Buffer[] {
  const { hostname = '', nodename = '', forgottenNodes = [], shardId } = extensions;
  const blocks: Buffer[] = [];
  if (hostname !== '') blocks.push(textBlock(ExtensionType.HOSTNAME, hostname));
  if (knowsHostnameOnly(version)) return blocks;
  if (nodename !== '') blocks.push(textBlock(ExtensionType.NODENAME, nodename));
  blocks.push(...valkeyBlocks(extensions));
  for (const { id, ttlS } of forgottenNodes) {
    const forgotten = block(ExtensionType.FORGOTTEN_NODE, FORGOTTEN_NODE_LENGTH);
    writeId(forgotten, PREFIX_LENGTH, id);
    write64(forgotten, PREFIX_LENGTH + NODE_ID_LENGTH, ttlS);
    blocks.push(forgotten);
  }
  if (shardId !== undefined) {
    const shard = block(ExtensionType.SHARD_ID, SHARD_ID_LENGTH);
    writeId(shard, PREFIX_LENGTH, shardId);
    blocks.push(shard);
  }
  return blocks;
}

function valkeyBlocks(extensions: PingExtensions): Buffer[] {
  const { clientIpv4 = '', clientIpv6 = '', clientPort = 0, clientTlsPort = 0 } = extensions;
  const { availabilityZone = '' } = extensions;
  const blocks: Buffer[] = [];
  if (clientIpv4 !== '') blocks.push(textBlock(ExtensionType.CLIENT_IPV4, clientIpv4));
  if (clientIpv6 !== '') blocks.push(textBlock(ExtensionType.CLIENT_IPV6, clientIpv6));
  if (clientPort !== 0) blocks.push(portBlock(ExtensionType.CLIENT_PORT, clientPort));
  if (clientTlsPort !== 0) blocks.push(portBlock(ExtensionType.CLIENT_TLS_PORT, clientTlsPort));
  if (availabilityZone !== '') blocks.push(textBlock(ExtensionType.AVAILABILITY_ZONE, availabilityZone));
  return blocks;
}

/** The encoded length of the extensions, in the format of 7.2 and later. */
export function extensionsLength(extensions: PingExtensions): number {
  const { hostname, nodename, clientIpv4, clientIpv6, availabilityZone, shardId } = extensions;
  let length = (extensions.forgottenNodes?.length ?? 0) * FORGOTTEN_NODE_LENGTH;
  for (const text of [hostname, nodename, clientIpv4, clientIpv6, availabilityZone])
    if (text !== undefined && text !== '') length += PREFIX_LENGTH + alignedLength(text);
  for (const port of [extensions.clientPort, extensions.clientTlsPort]) if (port) length += PORT_LENGTH;
  return length + (shardId === undefined ? 0 : SHARD_ID_LENGTH);
}

function alignedLength(text: string): number {
  return Math.ceil((text.length + 1) / ALIGNMENT) * ALIGNMENT;
}

function textBlock(type: number, text: string): Buffer {
  const made = block(type, PREFIX_LENGTH + alignedLength(text));
  made.write(text, PREFIX_LENGTH, 'latin1');
  return made;
}

function portBlock(type: number, port: number): Buffer {
  const made = block(type, PORT_LENGTH);
  made.writeUInt16BE(port, PREFIX_LENGTH);
  return made;
}

function block(type: number, length: number): Buffer {
  const made = Buffer.alloc(length);
  made.writeUInt32BE(length, 0);
  made.writeUInt16BE(type, 4);
  return made;
}

/** What is wrong with the extensions of a packet. `length` is that of the offending block, 'overrun' means it does not fit. */
export interface BrokenExtension {
  readonly broken: 'padding' | 'overrun';
  readonly length: number;
}

/** The decoded extensions and where the last one ends, or why the packet has to be dropped. */
export type DecodedExtensions =
  | { readonly extensions: PingExtensions; readonly end: number }
  | BrokenExtension;

/**
 * Reads `count` blocks beginning at `start`. Redis checks only the low 16 bits of each length, and may read beyond the
 * packet. This refuses such blocks: a length of 0 or above 65535, or a truncated id or port.
 */
export function decodeExtensions(packet: SliceableBuffer, start: number, count: number): DecodedExtensions {
  let hostname = '';
  let nodename = '';
  let shardId: string | undefined;
  const ofValkey: { -readonly [K in keyof PingExtensions]: PingExtensions[K] } = {};
  const forgottenNodes: { id: string; ttlS: number }[] = [];
  const unknownTypes: number[] = [];
  let offset = start;
  for (let index = 0; index < count; index++) {
    const length = packet.length - offset < PREFIX_LENGTH ? 0 : packet.readUInt32BE(offset);
    if (length % ALIGNMENT !== 0) return { broken: 'padding', length: length & MAX_LENGTH };
    const end = offset + length;
    if (length < PREFIX_LENGTH || length > MAX_LENGTH || end > packet.length)
      return { broken: 'overrun', length };
    const type = packet.readUInt16BE(offset + 4);
    const data = offset + PREFIX_LENGTH;
    switch (type) {
      case ExtensionType.HOSTNAME:
        hostname = asCString(packet.latin1Slice(data, end));
        break;
      case ExtensionType.NODENAME:
        nodename = asCString(packet.latin1Slice(data, end));
        break;
      case ExtensionType.FORGOTTEN_NODE:
        if (length < FORGOTTEN_NODE_LENGTH) return { broken: 'overrun', length };
        forgottenNodes.push({ id: readId(packet, data), ttlS: readU64(packet, data + NODE_ID_LENGTH) });
        break;
      case ExtensionType.SHARD_ID:
        if (length < SHARD_ID_LENGTH) return { broken: 'overrun', length };
        shardId = readId(packet, data);
        break;
      case ExtensionType.CLIENT_IPV4:
        ofValkey.clientIpv4 = asCString(packet.latin1Slice(data, end));
        break;
      case ExtensionType.CLIENT_IPV6:
        ofValkey.clientIpv6 = asCString(packet.latin1Slice(data, end));
        break;
      case ExtensionType.CLIENT_PORT:
      case ExtensionType.CLIENT_TLS_PORT: {
        if (length < PORT_LENGTH) return { broken: 'overrun', length };
        const port = packet.readUInt16BE(data);
        if (type === ExtensionType.CLIENT_PORT) ofValkey.clientPort = port;
        else ofValkey.clientTlsPort = port;
        break;
      }
      case ExtensionType.AVAILABILITY_ZONE:
        ofValkey.availabilityZone = asCString(packet.latin1Slice(data, end));
        break;
      default:
        unknownTypes.push(type);
    }
    offset = end;
  }
  const extensions: PingExtensions = {
    ...(hostname !== '' && { hostname }),
    ...(nodename !== '' && { nodename }),
    ...ofValkey,
    ...(forgottenNodes.length > 0 && { forgottenNodes }),
    ...(shardId !== undefined && { shardId }),
    ...(unknownTypes.length > 0 && { unknownTypes }),
  };
  return { extensions, end: offset };
}

/** The type numbers of the Valkey extensions that are present, for releases that log them as unknown. */
export function valkeyExtensionTypes(extensions: PingExtensions): number[] {
  const types: number[] = [];
  if (extensions.clientIpv4 !== undefined) types.push(ExtensionType.CLIENT_IPV4);
  if (extensions.clientIpv6 !== undefined) types.push(ExtensionType.CLIENT_IPV6);
  if (extensions.clientPort !== undefined) types.push(ExtensionType.CLIENT_PORT);
  if (extensions.clientTlsPort !== undefined) types.push(ExtensionType.CLIENT_TLS_PORT);
  if (extensions.availabilityZone !== undefined) types.push(ExtensionType.AVAILABILITY_ZONE);
  return types;
}
