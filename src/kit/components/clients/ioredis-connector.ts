/** Lets ioredis reach the nodes without sockets, with its `Connector` option. */
import type { Duplex } from 'node:stream';
import { MemorySocket } from './memory-socket.js';

/**
 * Builds the class for ioredis's `Connector` option, which ioredis instantiates for each connection.
 * @param open connects to the node at an address. It may throw.
 */
export function memoryConnector(open: (host: string, port: number) => Duplex): unknown {
  return class {
    /** ioredis reads this flag on every connector. */
    connecting = false;
    readonly #host: string;
    readonly #port: number;
    #stream: Duplex | null = null;

    constructor(options: { readonly host?: string; readonly port?: number }) {
      this.#host = String(options.host ?? '');
      this.#port = Number(options.port);
    }

    connect(): Promise<Duplex> {
      this.connecting = true;
      try {
        const stream = open(this.#host, this.#port);
        // With its option `tls`, ioredis waits for 'secureConnect' instead of 'connect'.
        stream.once('connect', () => stream.emit('secureConnect'));
        this.#stream = stream;
        return Promise.resolve(stream);
      } catch (error) {
        return Promise.reject(error);
      }
    }

    disconnect(): void {
      this.connecting = false;
      if (this.#stream !== null) closeAfterFlush(this.#stream);
    }

    check(): boolean {
      return true;
    }
  };
}

/** Closes the stream once it has sent everything. ioredis waits for `close` before it reports the end or reconnects. */
export function closeAfterFlush(stream: Duplex): void {
  if (stream instanceof MemorySocket && stream.isFull) stream.destroy();
  else stream.end(() => stream.destroy());
}
