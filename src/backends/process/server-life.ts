/** The life of a cluster of real servers: reset() deletes what tests left, and starts the servers anew where that is not enough. */
import { FORMATION_LIMIT_MS, Lifecycle, type LifeOwner } from '../../testkit/lifecycle/lifecycle.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { ServerDisk } from './server-disk.js';
import type { ServerProcess } from './server-process.js';

interface Beginning {
  readonly node: TestNode;
  readonly nodesConf: Uint8Array;
  readonly view: string;
  readonly directives: ReadonlyMap<string, string>;
}

const DATA_FILES = /\.(?:rdb|aof)$|^appendonlydir$/;

export class ServerLife extends Lifecycle {
  readonly #cluster: LifeOwner;
  #beginnings: readonly Beginning[] = [];

  constructor(owner: LifeOwner) {
    super(owner);
    this.#cluster = owner;
  }

  async rememberServers(): Promise<void> {
    this.#cluster.rememberMembers();
    this.#beginnings = await Promise.all(
      this.#cluster.nodes.map(async (node) => ({
        node,
        nodesConf: (node.disk as ServerDisk).load('nodes.conf'),
        view: viewOf(node),
        directives: await directivesOf(node),
      })),
    );
  }

  override async reset(): Promise<void> {
    const { running, nodes } = this.#cluster;
    running.assertUsable('reset()');
    this.#cluster.endFaults();
    await this.#cluster.restoreMembers();
    for (const node of nodes) {
      if (node.state === 'paused') node.resume();
      node.forgetConnection();
    }
    await this.#cluster.settle();
    if (!(await this.#clear())) await this.#startAnew();
    await this.#cluster.waitUntilOk(FORMATION_LIMIT_MS);
    this.#cluster.forgetThePast();
  }

  /** @returns false when that is not enough: the topology is another one, or a server refuses, as while it loads. */
  async #clear(): Promise<boolean> {
    const isSame = this.#beginnings.every(({ node, view }) => node.isRunning && viewOf(node) === view);
    if (!isSame) return false;
    const cleared = await Promise.allSettled(this.#beginnings.map((beginning) => clear(beginning)));
    this.#cluster.running.assertRunning();
    return cleared.every(({ status }) => status === 'fulfilled');
  }

  override stop(): Promise<void> {
    this.#forgetData();
    return super.stop();
  }

  #forgetData(): void {
    for (const { process } of this.#cluster.nodes) (process as ServerProcess).forgetData();
  }

  async #startAnew(): Promise<void> {
    const { pump, nodes } = this.#cluster;
    this.#forgetData();
    await Promise.all(nodes.map((node) => node.kill()));
    for (const { node, nodesConf } of this.#beginnings) {
      const disk = node.disk as ServerDisk;
      for (const file of disk.files) if (DATA_FILES.test(file)) disk.erase(file);
      disk.save('nodes.conf', nodesConf);
    }
    await Promise.all(nodes.map((node) => node.ports.reopen()));
    pump.input(() => {
      for (const node of nodes) node.process.start();
    });
  }
}

/** Roles, slots, epochs and addresses, as the node sees them. */
function viewOf(node: TestNode): string {
  const state = node.isRunning ? node.process.node.cluster?.state : undefined;
  const lines = (state?.nodes.list ?? []).map(
    ({ id, port, isReplica, replicaOf, configEpoch, slots }) =>
      `${id} ${port} ${isReplica} ${replicaOf?.id} ${configEpoch} ${slots.ranges.join(' ')}`,
  );
  return lines.sort().join('\n');
}

async function directivesOf(node: TestNode): Promise<ReadonlyMap<string, string>> {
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
