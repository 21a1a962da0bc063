/** Bytes that went over the bus, as CLUSTER INFO of Valkey 9.1 counts them. */

import { packetLength } from '../wire/packet-length.js';
import type { BusMessage, BusMessageType } from './message.js';

interface Bytes {
  all: number;
  pubSub: number;
  module: number;
}

export class BusTraffic {
  readonly sent: Bytes = { all: 0, pubSub: 0, module: 0 };
  readonly received: Bytes = { all: 0, pubSub: 0, module: 0 };

  countSent(message: BusMessage): void {
    count(this.sent, message.type, packetLength(message));
  }

  countReceived(message: BusMessage): void {
    count(this.received, message.type, packetLength(message));
  }
}

function count(bytes: Bytes, type: BusMessageType, length: number): void {
  bytes.all += length;
  if (type === 'publish' || type === 'publishshard') bytes.pubSub += length;
  else if (type === 'module') bytes.module += length;
}
