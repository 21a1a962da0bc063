/** Describes the hostnames of a file's deployments for its child processes and worker threads. */
import type { Deployment } from '../index.js';
import type { NamesData } from '../kit/guard/nodes.js';

export function namesOf(handles: readonly Deployment[]): NamesData {
  const all = handles.map(({ parts }) => parts);
  return {
    tables: all.map(({ hostnames }) => ({
      answers: hostnames.answers,
      routes: hostnames.addresses.routes.map(([ip, node]) => [
        ip,
        node === 'swallowed' ? node : node.address,
      ]),
    })),
    relocations: Object.fromEntries(
      all.flatMap(({ hostnames: { relocations }, members, topology: { endpoint } }) =>
        members.flatMap((node) => {
          const move = { latest: relocations.latestOf(node), published: relocations.publishedOf(node) };
          const ports = endpoint?.primary === node ? [node.port, endpoint.port] : [node.port];
          return move.latest === 0 ? [] : ports.map((port) => [port, move]);
        }),
      ),
    ),
  };
}
