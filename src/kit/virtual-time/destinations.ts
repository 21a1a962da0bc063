/** Which ports and sockets are those of a deployment's nodes. */
import type { Socket } from 'node:net';
import { nodeSockets } from '../../server/io/natives.js';
import { shakeHands } from '../../server/virtual-network/client-handshake.js';
import type { Kit } from '../testkit/kit.js';
import type { Destination } from './connections.js';

export function hasGlideClient({ members }: Kit): boolean {
  for (const { isRunning, instance } of members)
    for (const { libName } of isRunning ? instance.node.sessions.values() : [])
      if (libName.startsWith('Glide')) return true;
  return false;
}

export function belongsToNodes({ members, topology, life }: Kit, socket: Socket): boolean {
  if (nodeSockets.has(socket)) return true;
  const { localPort = -1 } = socket;
  return (
    localPort === topology.endpoint?.port ||
    life.formerPorts.nodeAt(localPort) !== undefined ||
    members.some(({ ports }) => localPort === ports.port || localPort === ports.busPort)
  );
}

export function destinationAt(
  { members, topology, network, pump, life }: Kit,
  port: number,
): Destination | null {
  const find = () =>
    port === topology.endpoint?.port
      ? topology.endpoint.primary
      : (members.find((node) => node.port === port) ?? life.formerPorts.nodeAt(port));
  const host = find()?.host;
  if (host === undefined) return null;
  return {
    host,
    port,
    nextClientPort: () => network.nextEphemeralPort(),
    reach: (done) =>
      shakeHands(network, find()?.name ?? `${host}:${port}`, (outcome) => {
        // Ends a jump of the clock.
        pump.traffic++;
        done(outcome);
      }),
    ports: () => {
      const node = find();
      return node?.isRunning === true && node.ports.admitsClients ? node.ports : null;
    },
  };
}
