/** reset() on real servers: deletes what tests left, and restarts the servers where that is not enough. */
import type { Baseline, BaselineHost, BaselineNode } from '../backend.js';
import type { ServerDisk } from './server-disk.js';
import type { ServerProcess } from './server-process.js';

interface Beginning {
  readonly node: BaselineNode;
  readonly nodesConf: Uint8Array;
  readonly view: string;
  readonly directives: ReadonlyMap<string, string>;
}

const DATA_FILES = /\.(?:rdb|aof)$|^appendonlydir$/;

export async function captureServers(host: BaselineHost): Promise<Baseline> {
  const beginnings = await Promise.all(
    host.nodes.map(async (node) => ({
      node,
      nodesConf: (node.instance.disk as ServerDisk).load('nodes.conf'),
      view: viewOf(node),
      directives: await directivesOf(node),
    })),
  );
  return {
    restore: async () => {
      await host.settle();
      const isCleared = await clearAll(beginnings);
      host.assertRunning();
      if (isCleared) return await host.untilReady();
      await Promise.all(beginnings.map(wipe));
      await host.startNodes();
    },
  };
}

/** @returns false when that is not enough: the topology has changed, or a server refuses, as while it loads. */
async function clearAll(beginnings: readonly Beginning[]): Promise<boolean> {
  if (!beginnings.every(({ node, view }) => node.instance.isRunning && viewOf(node) === view)) return false;
  const cleared = await Promise.allSettled(beginnings.map(clear));
  return cleared.every(({ status }) => status === 'fulfilled');
}

async function wipe({ node, nodesConf }: Beginning): Promise<void> {
  (node.instance as ServerProcess).forgetData();
  await node.kill();
  const disk = node.instance.disk as ServerDisk;
  for (const file of disk.files) if (DATA_FILES.test(file)) disk.erase(file);
  disk.save('nodes.conf', nodesConf);
}

/** Roles, slots, epochs and addresses, as the node sees them. */
function viewOf(node: BaselineNode): string {
  const state = node.instance.isRunning ? node.instance.node.cluster?.state : undefined;
  const lines = (state?.nodes.list ?? []).map(
    ({ id, port, isReplica, replicaOf, configEpoch, slots }) =>
      `${id} ${port} ${isReplica} ${replicaOf?.id} ${configEpoch} ${slots.ranges.join(' ')}`,
  );
  return lines.sort().join('\n');
}

async function directivesOf(node: BaselineNode): Promise<ReadonlyMap<string, string>> {
  const texts = (await node.command('CONFIG', 'GET', '*')) as string[];
  const directives = new Map<string, string>();
  for (let index = 0; index < texts.length; index += 2)
    directives.set(texts[index] as string, texts[index + 1] as string);
  return directives;
}

async function clear({ node, directives }: Beginning): Promise<void> {
  if (node.role === 'master') {
    await node.command('FLUSHALL');
    await node.command('FUNCTION', 'FLUSH');
  }
  await node.command('SCRIPT', 'FLUSH');
  await node.command('SLOWLOG', 'RESET');
  for (const [name, value] of await directivesOf(node)) {
    const before = directives.get(name);
    if (before !== undefined && before !== value) await node.command('CONFIG', 'SET', name, before);
  }
}
