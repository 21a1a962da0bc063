/**
 * Byte streams between nodes of one process, such as a replica's link to its master. They carry the same
 * bytes as TCP would.
 */

import type { ClientSession } from '../node/clients/client-session.js';
import type { ClientConnection } from '../node/node-host.js';
import type { ByteStream, ByteStreamHandlers } from '../replication/replication-host.js';
import type { ByteString } from '../resp/byte-string.js';
import type { ConnectionEnd, ConnectionHandlers } from './connection.js';
import type { HostId } from './frames.js';
import type { InputSource } from './inbox.js';
import type { Network } from './network.js';

interface StreamProcess {
  readonly network: Network;
  readonly name: HostId;
  readonly ip: string;
  readonly isRunning: boolean;
  acceptClient(connection: ClientConnection): ClientSession;
  deliver(run: () => void, source: InputSource, bytes?: number): void;
  excessOf(source: InputSource): number;
  dropExcess(source: InputSource): void;
}

/** Opens a stream to another node's client port, as a replica does. */
export function connectStream(
  process: StreamProcess,
  host: string,
  port: number,
  handlers: ByteStreamHandlers,
): ByteStream {
  const { network, ip } = process;
  const end: ConnectionEnd = network.connect(process.name, ip, host, port, 'replication', {
    connectsAtOnce: handlers.connectsAtOnce === true,
    isBetweenShards: handlers.isBetweenShards === true,
    onConnected: () => process.deliver(() => handlers.onConnected(), handlers),
    onData: (payload) => {
      const bytes = payload as ByteString | Uint8Array;
      process.deliver(() => handlers.onData(toBytes(bytes)), handlers, bytes.length);
    },
    onClosed: () => process.deliver(() => handlers.onClose('Connection refused or closed'), handlers),
    get excessBytes() {
      return process.excessOf(handlers);
    },
    dropExcess: () => process.dropExcess(handlers),
  });
  return {
    localIp: ip,
    get pendingBytes() {
      return end.pendingBytes;
    },
    write: (bytes) => end.send(bytes, bytes.length),
    close: () => end.close(),
  };
}

/** Accepts a stream from another node, such as a replica, as a client session. */
export function acceptStream(process: StreamProcess, end: ConnectionEnd): ConnectionHandlers | null {
  if (!process.isRunning) return null;
  const session = process.acceptClient({
    remoteAddress: `${end.peerIp}:${end.peerPort}`,
    localAddress: `${end.localIp}:${end.localPort}`,
    get pendingBytes() {
      return end.pendingBytes;
    },
    get undeliveredBytes() {
      return end.undeliveredBytes ?? 0;
    },
    isOurs: true,
    write: (bytes) => end.send(bytes, bytes.length),
    end: () => end.close(),
    destroy: () => end.close(),
  });
  return {
    onData: (payload) => {
      const bytes = payload as ByteString | Uint8Array;
      process.deliver(() => session.receive(toBytes(bytes)), session, bytes.length);
    },
    onClosed: () => process.deliver(() => session.onConnectionClosed(), session),
    get excessBytes() {
      return process.excessOf(session);
    },
    dropExcess: () => process.dropExcess(session),
  };
}

export function toBytes(payload: ByteString | Uint8Array): Uint8Array {
  return typeof payload === 'string' ? Buffer.from(payload, 'latin1') : payload;
}
