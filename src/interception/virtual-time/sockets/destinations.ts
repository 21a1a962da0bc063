/** Which ports and sockets are those of a deployment's nodes. */
import type { Socket } from 'node:net';
import type { Kit } from '../../../kit/components/kit.js';
import type { TestNode } from '../../../kit/components/nodes/test-node.js';
import { ipOf } from '../../../kit/routing-rules/hosts.js';
import { isPortInUse } from '../../../runtime/internals/sockets.js';
import { loopbackProbeSockets, nodeSockets } from '../../../runtime/natives.js';
import { simulateTcpHandshake } from '../../../server/virtual-network/client-handshake.js';
import { isLoopback } from '../../../server/virtual-network/own-host.js';
import type { Destination } from './connections.js';

export function hasGlideClient({ members }: Kit): boolean {
  for (const { isRunning, backendNode } of members)
    for (const { libName } of isRunning ? backendNode.node.sessions.values() : [])
      if (libName.startsWith('Glide')) return true;
  return false;
}

export function belongsToNodes({ members, topology, lifecycle }: Kit, socket: Socket): boolean {
  if (nodeSockets.has(socket) || loopbackProbeSockets.has(socket)) return true;
  const { localPort = -1 } = socket;
  return (
    localPort === topology.endpoint?.port ||
    lifecycle.removedNodePorts.nodeAt(localPort) !== undefined ||
    members.some(({ ports }) => localPort === ports.port || localPort === ports.busPort)
  );
}

/** The node that a port leads to now. */
export function nodeAt({ members, topology, lifecycle }: Kit, port: number): TestNode | undefined {
  return port === topology.endpoint?.port
    ? topology.endpoint.primary
    : (members.find((node) => node.port === port) ?? lifecycle.removedNodePorts.nodeAt(port));
}

/** Where an in-memory connection to a port goes; null if the connection needs a real socket. */
export function destinationAt(kits: readonly Kit[], port: number): Destination | null {
  for (const kit of kits) {
    const node = nodeAt(kit, port);
    if (node !== undefined) return destinationOf(kit, node.host, port);
  }
  // The port of a removed node is refused in memory, because the clock would wait for each real socket of a
  // client that keeps reconnecting. Another server may have taken that port, though.
  for (const kit of kits) {
    const ports = kit.clients.isVacated(port) ? kit.members[0]?.ports : undefined;
    if (ports === undefined) continue;
    const isTaken = ports.hasSockets && isPortInUse(ipOf(ports.host), port, { avoidsListening: true });
    if (!isTaken) return destinationOf(kit, ports.host, port);
  }
  return null;
}

function destinationOf(kit: Kit, host: string, port: number): Destination {
  const { network, clockController } = kit;
  const find = () => nodeAt(kit, port);
  const hasLeft = watchMachine(find());
  return {
    host,
    port,
    wake: () => void clockController.traffic++,
    nextClientPort: () => network.nextEphemeralPort(),
    reach: (dialed, done) => {
      const node = find();
      const end: typeof done = (outcome) => {
        // Counting this as traffic interrupts a jump of the clock.
        clockController.traffic++;
        done(outcome);
      };
      // The faults of a removed node do not keep its address from refusing.
      if (node === undefined) {
        end('reached');
        return () => undefined;
      }
      // A simulated IP address is lost if reschedule() has moved the node at any time since connect() was
      // called. For the node's real address, only a move from now on counts.
      const isMadeUp = dialed !== host && dialed.startsWith('127.') && !isLoopback(dialed);
      return simulateTcpHandshake(network, node.name, end, isMadeUp ? hasLeft : watchMachine(node));
    },
    path: () => {
      const node = find() as TestNode;
      const hasMoved = watchMachine(node);
      return {
        steadyMs: () => network.clock.steadyMs(),
        losesPackets: () => hasMoved() || node.isDark,
        isFrozen: () =>
          node.state === 'paused' || (node.backendNode.builtIn?.frozenUntilMs ?? 0) > network.clock.nowMs(),
        watch: (onChange) => {
          network.lossWatchers.add(onChange);
          return () => network.lossWatchers.delete(onChange);
        },
      };
    },
    ports: () => {
      const node = find();
      if (node === undefined) return null;
      if (node.isRunning && node.ports.admitsClients) return node.ports;
      node.ports.onRefused();
      return null;
    },
  };
}

/** @returns a function that tells whether the node has been rescheduled since this call. */
function watchMachine(node: TestNode | undefined): () => boolean {
  const process = node?.backendNode.builtIn;
  const machine = process?.machine;
  return () => process?.machine !== machine;
}
