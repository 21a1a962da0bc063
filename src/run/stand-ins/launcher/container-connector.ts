/**
 * Handles the outgoing connections of a server in an emulated container. As under Docker, 127.0.0.1 means the
 * container itself, so it reaches no port of the host machine.
 */
import type { OutsideConnector } from '../../../server/virtual-network/node-process.js';

const LOOPBACK = /^(localhost|127(\.\d+){3}|0\.0\.0\.0|::1)$/i;

export function containerConnector(outside: OutsideConnector): OutsideConnector {
  return {
    carriesInnerBus: outside.carriesInnerBus,
    connectBus: (from, host, ...rest) =>
      LOOPBACK.test(host) ? null : outside.connectBus(from, host, ...rest),
    connectStream: (from, host, ...rest) =>
      LOOPBACK.test(host) ? null : outside.connectStream(from, host, ...rest),
    connectBlocking: (from, host, ...rest) =>
      LOOPBACK.test(host) ? 'refused' : outside.connectBlocking(from, host, ...rest),
    dropStreamsOf: (process) => outside.dropStreamsOf?.(process),
    dropBusLinksOf: (process) => outside.dropBusLinksOf?.(process),
  };
}
