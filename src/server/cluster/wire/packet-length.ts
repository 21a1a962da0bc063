/** Computes the length of a message on the wire, without encoding it. */
import type { BusMessage } from '../bus/message.js';
import { extensionsLength } from './extensions-codec.js';
import {
  FAIL_LENGTH,
  GOSSIP_ENTRY_LENGTH,
  HEADER_LENGTH,
  LIGHT_HEADER_LENGTH,
  ModuleOffset,
  PublishOffset,
  UPDATE_LENGTH,
} from './packet-layout.js';

export function packetLength(message: BusMessage): number {
  switch (message.type) {
    case 'ping':
    case 'pong':
    case 'meet':
      return (
        HEADER_LENGTH + message.gossip.length * GOSSIP_ENTRY_LENGTH + extensionsLength(message.extensions)
      );
    case 'publish':
    case 'publishshard':
      return (
        headerLengthOf(message) +
        (PublishOffset.CHANNEL - HEADER_LENGTH) +
        message.channel.length +
        message.payload.length
      );
    case 'module':
      return headerLengthOf(message) + (ModuleOffset.PAYLOAD - HEADER_LENGTH) + message.payload.length;
    case 'fail':
      return FAIL_LENGTH;
    case 'update':
      return UPDATE_LENGTH;
    case 'auth-req':
    case 'auth-ack':
    case 'mfstart':
      return HEADER_LENGTH;
  }
}

function headerLengthOf(message: { readonly light?: boolean }): number {
  return message.light === true ? LIGHT_HEADER_LENGTH : HEADER_LENGTH;
}
