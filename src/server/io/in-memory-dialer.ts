/**
 * Connects a node in memory, as a client, to a node of another cluster or server. Both belong to the same
 * test file or `redis-test-cluster run` command. Each step of the connection is a timer on the receiver's
 * clock. So virtual time cannot jump past data in flight, as it could with a socket.
 */
import { simulateTcpHandshake } from '../virtual-network/client-handshake.js';
import { type ClientInput, ClientLink } from '../virtual-network/client-link.js';
import { MIN_CONNECT_MS } from '../virtual-network/connection.js';
import { toBytes } from '../virtual-network/memory-stream.js';
import type { NodeProcess } from '../virtual-network/node-process.js';
import type { ClockController } from './clock-controller.js';
import type { NodePorts } from './node-ports.js';
import type { StreamDialer } from './outside-stream.js';

export interface ProcessWithClock {
  readonly process: NodeProcess;
  readonly clockController: ClockController;
}

export interface InProcessTarget extends ProcessWithClock {
  readonly ports: NodePorts;
}

export function inMemoryDialer(from: ProcessWithClock, to: InProcessTarget): StreamDialer {
  const { process: target, ports } = to;
  const localIp = from.process.ip;
  const { machine } = target;
  const hasMoved = (): boolean => target.machine !== machine;

  return (handlers) => {
    let link: ClientInput | null = null;
    let isClosed = false;
    let giveUp = (): void => undefined;
    const fail = (reason: string): void => deliver(from, () => handlers.onClose(reason));
    const accept = (): void => {
      if (!target.isRunning || !ports.admitsClients || target.refusesOtherHosts) {
        ports.onRefused();
        fail('Connection refused');
        return;
      }
      deliver(from, () => handlers.onConnected());
      link = ClientLink.accept(target, {
        remoteAddress: `${localIp}:${target.network.nextEphemeralPort()}`,
        localAddress: target.name,
        pendingBytes: 0,
        write: (bytes) => deliver(from, () => handlers.onData(toBytes(bytes))),
        end: () => fail('connection closed'),
        destroy: () => fail('connection closed'),
        reset: () => fail('Connection reset by peer'),
      });
    };
    const onHandshake = (outcome: 'reached' | 'timeout'): void =>
      outcome === 'reached' ? accept() : fail('Connection timed out');
    const connecting = from.clockController.clock.scheduleAfter(MIN_CONNECT_MS, () =>
      deliver(to, () => {
        const { network, name } = target;
        if (!isClosed) giveUp = simulateTcpHandshake(network, name, onHandshake, hasMoved);
      }),
    );
    return {
      localIp,
      remoteIp: target.ip,
      write(bytes): void {
        if (!isClosed) deliver(to, () => link?.receive(toBytes(bytes)));
      },
      close(): void {
        if (isClosed) return;
        isClosed = true;
        connecting.cancel();
        deliver(to, () => {
          giveUp();
          link?.onClosed();
        });
      },
    };
  };
}

/**
 * Runs a step of the connection from a timer, because the receiving node may be in the middle of a command.
 */
function deliver({ clockController }: ProcessWithClock, step: () => void): void {
  clockController.input(() => clockController.clock.schedule(clockController.clock.nowMs(), step));
}
