/** Describes the hostnames of a file's deployments for its child processes and worker threads. */
import type { Deployment } from '../index.js';
import type { SerializedDns } from '../interception/addresses/nodes.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import type { Topology } from '../kit/components/topology.js';
import type { RoutedNode } from '../kit/routing-rules/rule.js';

export function serializeDns(handles: readonly Deployment[]): SerializedDns {
  const all = handles.map(({ kit }) => kit);
  return {
    tables: all.map(({ hostnames }) => ({
      answers: hostnames.answers,
      routes: [...hostnames.addresses.owners].map(([ip, node]) => [
        ip,
        dataOf(node),
        hostnames.addresses.routeOf(ip) === node,
        Object.fromEntries(
          [...hostnames.addresses.forwardedPortsOf(ip)].map(([port, to]) => [port, dataOf(to)]),
        ),
      ]),
    })),
    checkedPorts: all.flatMap(({ hostnames, members, topology }) =>
      members.flatMap((node) => (hostnames.certificates.isChosen(node) ? portsOf(node, topology) : [])),
    ),
    darkPorts: all.flatMap(({ members, topology }) =>
      members.flatMap((node) => (node.isDark ? portsOf(node, topology) : [])),
    ),
    relocations: Object.fromEntries(
      all.flatMap(({ hostnames: { relocations }, members, topology }) =>
        members.flatMap((node) => {
          const move = { latest: relocations.latestOf(node), published: relocations.publishedOf(node) };
          return move.latest === 0 ? [] : portsOf(node, topology).map((port) => [port, move]);
        }),
      ),
    ),
  };
}

/** A socket with several addresses has to know beforehand which of them will fail. */
function dataOf({ address, isRunning, isDark, ports }: TestNode): RoutedNode {
  return { address, isRunning, isDark, isRemote: true, ports: { admitsClients: !ports.refusesClients } };
}

/** A child reaches a primary through its server's endpoint. */
function portsOf(node: TestNode, { endpoint }: Topology): number[] {
  return endpoint?.primary === node ? [node.port, endpoint.port] : [node.port];
}
