/**
 * Finds out when the loopback interface has delivered what was sent. Linux delivers inside write(), connect()
 * and close(), so one turn of the event loop is enough there. macOS queues the packets for a kernel thread, in
 * order. A marker, which is one byte on a private connection, therefore arrives after all earlier packets,
 * whoever has sent them and whether or not anybody reads them.
 */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import {
  loopbackProbeSockets,
  openNodeSocket,
  outsideVirtualTime,
  realNowMs,
  realSetImmediate,
} from '../../runtime/natives.js';
import { threadGlobals, unpatchedOf } from '../../runtime/thread.js';
import { warnOnce } from '../../runtime/warn-once.js';

const HOST = '127.0.0.1';
/**
 * The first bytes of our client socket, by which the listener recognises it. The port cannot identify the
 * socket, because the mocking libraries nock and MSW replace it with their own.
 */
const GREETING = '\0redis-test-cluster\0';
/**
 * A marker is a byte whose arrival shows that earlier loopback packets have arrived. It travels back and
 * forth for this many trips, to outlast a TCP handshake: SYN, SYN-ACK and ACK.
 */
const CROSSINGS = 3;
/** How long to wait, in real time, for a byte sent over the loopback connection before it counts as lost. */
const TIMEOUT_MS = 2000;
/**
 * One turn of the event loop counts as at most this much of TIMEOUT_MS, so that a blocked thread does not
 * cause a timeout.
 */
const LONGEST_TURN_MS = 50;
/**
 * After waiting this many turns of the event loop for loopback delivery, afterDelivery() sleeps YIELD_MS in
 * each turn.
 */
const EAGER_TURNS = 2 * CROSSINGS;
const YIELD_MS = 0.1;

/**
 * A loopback connection to this same process, which shows when earlier packets have arrived. Its callers
 * share it. It opens on first use, and does not keep the process alive.
 */
export class LoopbackProbe {
  static #shared: LoopbackProbe | null = null;
  #users = 0;
  /**
   * The connection's state. A failure also sets 'closed', and afterDelivery() then just waits one turn of the
   * event loop.
   */
  #state: 'unused' | 'opening' | 'open' | 'closed' = 'unused';
  #server: Server | undefined;
  #client: Socket | undefined;
  /**
   * The accepted sockets. Until our own client has sent GREETING, they may include sockets of other programs,
   * such as port scanners.
   */
  readonly #accepted = new Set<Socket>();
  #requestedMarkers = 0;
  #arrivedMarkers = 0;

  /** Returns the shared instance. The caller has to call release() once. */
  static acquire(): LoopbackProbe {
    LoopbackProbe.#shared ??= new LoopbackProbe();
    LoopbackProbe.#shared.#users++;
    return LoopbackProbe.#shared;
  }

  /** Closes the connection if the caller was its last user. */
  release(): void {
    if (--this.#users > 0) return;
    LoopbackProbe.#shared = null;
    this.#close();
  }

  /**
   * Calls `run` from a setImmediate() callback, once the packets that were sent before have arrived and the
   * event loop has polled its sockets. The loop keeps turning, because virtual time jumps when it is idle.
   * @param onTurn is called in each turn of the event loop until then.
   */
  afterDelivery(run: () => void, onTurn?: () => void): void {
    const number = areSocketsStalled() ? 0 : this.#request();
    let turns = 0;
    let waitedMs = 0;
    let lastMs = realNowMs();
    const check = (): void => {
      if (this.#arrivedMarkers >= number || this.#state === 'closed' || areSocketsStalled()) {
        run();
        return;
      }
      const nowMs = realNowMs();
      waitedMs += Math.min(Math.abs(nowMs - lastMs), LONGEST_TURN_MS);
      lastMs = nowMs;
      if (waitedMs > TIMEOUT_MS) this.#giveUp();
      if (++turns > EAGER_TURNS) yieldCpu();
      onTurn?.();
      realSetImmediate(check);
    };
    realSetImmediate(check);
  }

  /**
   * Sends a byte whose arrival will show that earlier packets have arrived. If the connection is not open
   * yet, the byte is sent later.
   * @returns the byte's sequence number.
   */
  #request(): number {
    if (this.#state === 'unused') this.#attempt(() => this.#open());
    else if (this.#state === 'open') this.#send(this.#client, CROSSINGS);
    return ++this.#requestedMarkers;
  }

  #open(): void {
    this.#state = 'opening';
    const server = createServer({ noDelay: true }, (socket) => this.#attempt(() => this.#onAccepted(socket)));
    this.#server = server.unref().on('error', () => this.#close());
    server.listen({ host: HOST, port: 0, exclusive: true }, () =>
      this.#attempt(() => this.#connectTo(server)),
    );
  }

  #connectTo(server: Server): void {
    if (this.#state === 'closed') {
      server.close();
      return;
    }
    const { port } = server.address() as AddressInfo;
    this.#client = this.#adopt(openNodeSocket(() => connect({ host: HOST, port, noDelay: true })));
    this.#client.write(GREETING, 'latin1');
  }

  #onAccepted(socket: Socket): void {
    if (this.#state !== 'opening') {
      socket.destroy();
      return;
    }
    loopbackProbeSockets.add(socket);
    this.#accepted.add(socket.unref().on('error', () => undefined));
    socket.once('data', (data: Buffer) =>
      this.#attempt(() =>
        data.toString('latin1') === GREETING ? this.#onGreeted(socket) : socket.destroy(),
      ),
    );
  }

  #onGreeted(socket: Socket): void {
    if (this.#state !== 'opening') return;
    for (const other of this.#accepted) if (other !== socket) other.destroy();
    this.#adopt(socket);
    // A network mock may have replaced the client's handle by now, with one that keeps the process alive.
    this.#client?.unref();
    this.#server?.close();
    this.#state = 'open';
    for (let sent = 0; sent < this.#requestedMarkers; sent++) this.#send(this.#client, CROSSINGS);
  }

  #adopt(socket: Socket): Socket {
    loopbackProbeSockets.add(socket);
    for (const event of ['error', 'close']) socket.on(event, () => this.#close());
    return socket.unref().on('data', (markers: Buffer) => {
      for (const crossings of markers) {
        if (crossings > 1) this.#send(socket, crossings - 1);
        else this.#arrivedMarkers++;
      }
    });
  }

  #send(socket: Socket | undefined, crossings: number): void {
    this.#attempt(() => socket?.write(String.fromCharCode(crossings), 'latin1'));
  }

  /** Runs an operation on the connection in real time. It can throw if a test has mocked `node:net`. */
  #attempt(operation: () => void): void {
    try {
      outsideVirtualTime(operation);
    } catch {
      this.#close();
    }
  }

  #giveUp(): void {
    this.#close();
    warnOnce(
      `A connection to ${HOST} within this process has delivered nothing for ${TIMEOUT_MS} ms, so advance() and other waits may now overtake commands that are on their way. Check for a firewall or a mock of node:net, or set REDIS_TEST_CLUSTER_LATE_LOOPBACK=0 to do without that connection.`,
    );
  }

  #close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    outsideVirtualTime(() => {
      this.#server?.close();
      this.#client?.destroy();
      for (const socket of this.#accepted) socket.destroy();
    });
  }
}

let neverNotified: Int32Array | undefined;

/** Blocks briefly, because on a busy machine the thread that delivers the packets needs this core. */
function yieldCpu(): void {
  // The shortest sleep on Windows can take 15 ms.
  if (process.platform === 'win32') return;
  neverNotified ??= new Int32Array(new threadGlobals.SharedArrayBuffer(4));
  unpatchedOf(threadGlobals.Atomics.wait)(neverNotified, 0, 0, YIELD_MS);
}

/**
 * Whether fake timers have replaced the process.nextTick() that sockets use. Jest does not, because it fakes
 * only a copy of `process`.
 */
function areSocketsStalled(): boolean {
  return 'clock' in threadGlobals.process.nextTick;
}
