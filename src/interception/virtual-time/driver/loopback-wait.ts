/**
 * Makes the driver of virtual time wait for a loopback interface that delivers late. The byte counts of
 * RealSockets show neither handshakes and closes, nor bytes for a socket that was opened in real time.
 */
import type { Socket } from 'node:net';
import { socketIoStateOf } from '../../../runtime/internals/sockets.js';
import { loopbackProbeSockets, outsideVirtualTime } from '../../../runtime/natives.js';
import { Patches } from '../../../runtime/patches.js';
import { acquireProbeIfLoopbackLags } from '../../../server/io/late-loopback.js';
import type { LoopbackProbe } from '../../../server/io/loopback-probe.js';
import { joinRouter } from '../../routing/router.js';
import { type ApplicationApi, runInApplication } from '../context.js';
import type { NodeClocks } from './node-clocks.js';

/**
 * The most marker packets in a row that are sent through the loopback to wait for earlier packets. The limit
 * is needed because a socket may never stop sending.
 */
const MAX_MARKERS = 8;

export class SlowLoopbackWait {
  readonly #marker: LoopbackProbe;
  readonly #nodes: NodeClocks;
  readonly #application: ApplicationApi;
  readonly #patches = new Patches();
  /**
   * Whether a real socket has written or begun to connect since the loopback was last flushed with a marker
   * packet.
   */
  #hasSent: boolean;
  /**
   * Whether a real socket has opened or closed since we last waited for loopback packets to arrive. Until
   * they arrive, only one end of the connection is visible. It would be mistaken for a connection to another
   * program, and the clock would run at real speed.
   */
  #hasOpenedOrClosed = false;
  #markersInRow = 0;

  /** Watches the sockets of this thread until stop(). @returns null if the loopback delivers at once. */
  static start(nodes: NodeClocks, application: ApplicationApi): SlowLoopbackWait | null {
    const marker = acquireProbeIfLoopbackLags();
    return marker && new SlowLoopbackWait(marker, nodes, application);
  }

  private constructor(marker: LoopbackProbe, nodes: NodeClocks, application: ApplicationApi) {
    this.#marker = marker;
    this.#nodes = nodes;
    this.#application = application;
    this.#hasSent = nodes.kits.some(({ clockController }) => clockController.socketDelivery.realClients > 0);
    this.#patches.intercept('net.Socket.prototype._writeGeneric', (real, self, args) => {
      this.#hasSent ||= isWatched(self as Socket);
      return real.apply(self, args);
    });
    this.#patches.intercept('net.Socket.prototype.destroy', (real, self, args) => {
      this.#hasOpenedOrClosed ||= isWatched(self as Socket);
      return real.apply(self, args);
    });
    const onRealConnection = (socket: Socket): void => {
      this.#hasSent = true;
      socket.once('connect', () => {
        this.#hasOpenedOrClosed ||= isWatched(socket);
      });
    };
    this.#patches.onUndo(joinRouter({ rulesFor: () => [], onRealConnection }));
  }

  /** Whether a real socket's handshake or close may still be in flight on the loopback interface. */
  get isUnsettled(): boolean {
    return this.#hasOpenedOrClosed;
  }

  /**
   * Postpones the next iteration of the clock driver's loop while loopback packets may be in flight.
   * @param needsAllBytes whether to wait for data too, besides handshakes and closes. That is needed if the
   *   iteration may make the clock jump, or end a call such as advance().
   * @returns true if the iteration is postponed. `retry` is then called after the packets have arrived.
   */
  postpones(needsAllBytes: boolean, retry: () => void): boolean {
    const hasPackets = this.#hasOpenedOrClosed || (needsAllBytes && this.#hasSent);
    const areNodesWaiting = this.#nodes.kits.some(
      ({ clockController }) => clockController.socketDelivery.isWaiting,
    );
    if (!(hasPackets || areNodesWaiting) || this.#markersInRow === MAX_MARKERS) {
      this.#markersInRow = 0;
      return false;
    }
    this.#markersInRow++;
    this.#hasSent = false;
    this.#hasOpenedOrClosed = false;
    const application = this.#application;
    // Keep inspecting the sockets, because a short connection can open and close before the marker is back.
    const inspect = (): void => void application.sockets.inspect();
    outsideVirtualTime(() => this.#marker.afterDelivery(() => runInApplication(application, retry), inspect));
    return true;
  }

  stop(): void {
    this.#patches.undo();
    this.#marker.release();
  }
}

function isWatched(socket: Socket): boolean {
  return socketIoStateOf(socket) !== null && !loopbackProbeSockets.has(socket);
}
