/** Carries a node's outgoing stream over a real socket. */
import { connect, type TcpNetConnectOpts } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { openNodeSocket } from '../../runtime/natives.js';
import type { StreamDialer } from './outside-stream.js';
import { strerror } from './strerror.js';
import type { TlsSettings } from './tls-settings.js';

/** @param tls null for plain TCP. */
export function socketDialer(target: TcpNetConnectOpts, tls: TlsSettings | null): StreamDialer {
  return (handlers) => {
    const socket = openNodeSocket(() =>
      tls === null ? connect(target) : connectTls({ ...target, ...tls.client }),
    );
    let failure = 'connection closed';
    socket.unref();
    socket.on(tls === null ? 'connect' : 'secureConnect', () => handlers.onConnected());
    socket.on('data', (chunk: Buffer) => handlers.onData(chunk));
    socket.on('error', (error) => {
      failure = strerror(error);
    });
    socket.on('close', () => handlers.onClose(failure));
    return {
      get localIp() {
        return socket.localAddress;
      },
      get remoteIp() {
        return socket.remoteAddress;
      },
      get pendingBytes() {
        return socket.writableLength;
      },
      write(bytes): void {
        if (typeof bytes === 'string') socket.write(bytes, 'latin1');
        else socket.write(bytes);
      },
      setReading(isReading): void {
        if (isReading) socket.resume();
        else socket.pause();
      },
      close: () => void socket.destroy(),
    };
  };
}
