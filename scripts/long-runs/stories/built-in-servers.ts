/** Built-in nodes that do not know each other yet, on virtual time. */
import type { RedisVersion, TestNode } from '../../../src/index.js';
import { startClusterInMemory } from '../../../src/kit/start/start-cluster.js';
import { NODE_COUNT, type Servers } from './side.js';

export type Directives = Readonly<Record<string, string | number>>;

export interface BuiltInServers extends Servers {
  /** A nodes.conf for each node, which gives a real server the same node id and shard id. Both break ties. */
  readonly nodesConfs: readonly string[];
}

/** All nodes are stopped at first. */
export async function builtInServers(
  version: RedisVersion,
  seed: number,
  config: Directives,
): Promise<BuiltInServers> {
  const logs = new Map<string, string>();
  const cluster = await startClusterInMemory({
    version,
    seed,
    config,
    masters: NODE_COUNT,
    replicas: 0,
    formed: false,
    clock: 'skipping',
    startTime: new Date('2030-01-01'),
    onLog: ({ node, text }) => void logs.set(node, `${logs.get(node) ?? ''}${text}\n`),
  });
  const nodes = [...cluster.nodes];
  const at = (node: number): TestNode => nodes[node] as TestNode;
  const nodesConfs: string[] = [];
  for (const node of nodes) {
    const shard =
      version === '7.0' ? '' : `,,tls-port=0,shard-id=${await node.command('CLUSTER', 'MYSHARDID')}`;
    nodesConfs.push(`${node.id} :0@0${shard} myself,master - 0 0 0 connected\n`);
    await node.kill();
  }
  return {
    nodesConfs,
    portOf: (node) => at(node).port,
    busPortOf: (node) => at(node).busPort,
    start: (node) => at(node).restart(),
    kill: (node) => at(node).kill(),
    connect: (node) => at(node).createConnection(),
    wait: (ms) => cluster.advance(ms),
    logOf: (node) => logs.get(at(node).name) ?? '',
    stop: () => cluster.stop(),
  };
}
