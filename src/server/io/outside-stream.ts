/**
 * A node's connection to a server that was not started together with it. Faults injected on the node's own
 * machine apply to it, whether the bytes travel over a socket or in memory.
 */
import type { ByteStream, ByteStreamHandlers } from '../replication/replication-host.js';
import { isBlackholed } from '../virtual-network/client-link.js';
import type { NodeProcess } from '../virtual-network/node-process.js';
import type { ClockController } from './clock-controller.js';

/**
 * Opens a socket or a connection in memory. The handlers are called only after this function has returned.
 */
export type StreamDialer = (handlers: ByteStreamHandlers) => ByteStream;

/** @param streams holds the stream and its process until the stream ends. */
export function openOutsideStream(
  process: NodeProcess,
  clockController: ClockController,
  handlers: ByteStreamHandlers,
  openWire: StreamDialer,
  streams: Map<ByteStream, NodeProcess>,
): ByteStream {
  const { node, network, machine } = process;
  const whenReachable = holdingWhileBlackholed(process);
  let isOpen = true;
  const input = (run: () => void): void =>
    whenReachable(() =>
      clockController.input(() =>
        process.deliver(() => {
          if (isOpen && process.node === node) run();
        }),
      ),
    );
  const leftBehind = { destroy: (): void => end() };
  const end = (): void => {
    streams.delete(stream);
    network.unansweredClients.delete(leftBehind);
    wire.close();
  };
  const wire = openWire({
    onConnected: () => input(() => handlers.onConnected()),
    onData: (chunk) => input(() => handlers.onData(chunk)),
    onClose: (reason) => {
      end();
      input(() => {
        isOpen = false;
        handlers.onClose(reason);
      });
    },
  });
  /**
   * Whether the node has lost this connection because reschedule() moved it to another machine. As with links
   * inside a cluster, this happens only to a node with its own IP address.
   */
  const isLost = (): boolean => process.ownIp !== null && process.machine !== machine;
  const stream: ByteStream = {
    get localIp() {
      return wire.localIp;
    },
    get remoteIp() {
      return wire.remoteIp;
    },
    get pendingBytes() {
      return wire.pendingBytes ?? 0;
    },
    write: (bytes) => whenReachable(() => isLost() || wire.write(bytes)),
    setReading: (isReading) => wire.setReading?.(isReading),
    close(): void {
      isOpen = false;
      if (network.isStopping) end();
      else whenReachable(() => (isLost() ? network.unansweredClients.add(leftBehind) : end()));
    },
  };
  streams.set(stream, process);
  return stream;
}

/** @returns a function that runs a connection's steps in order, holding them while a partition drops the node's packets. */
function holdingWhileBlackholed(process: NodeProcess): (step: () => void) => void {
  const { lossWatchers } = process.network;
  const held: (() => void)[] = [];
  const release = (): void => {
    if (isBlackholed(process)) return;
    lossWatchers.delete(release);
    for (let step = held.shift(); step !== undefined; step = held.shift()) step();
  };
  return (step) => {
    if (held.length === 0 && !isBlackholed(process)) return step();
    held.push(step);
    lossWatchers.add(release);
  };
}
