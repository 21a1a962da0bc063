/**
 * Topology changes that must lose nothing, beside writers of new keys, drawn from a seed. The links between the nodes are slow, and
 * time passes between any two commands, as it does with a flowing clock on a busy machine.
 */
import { type Cluster, hashTagForSlot, type TestNode } from '../../../src/index.js';
import { CommandClient } from '../../../src/kit/components/nodes/command-client.js';
import { startClusterInMemory } from '../../../src/kit/start/start-cluster.js';
import type { ClockController } from '../../../src/server/io/clock-controller.js';
import { Random } from '../../../src/server/time/random.js';

/** A change takes a master's lowest slots, and at most about this many. The writers aim at those. */
const MOVED_SLOTS = 12;
/** Longer than the interval of the heartbeats. */
const STALL_MS = 1200;

const pick = <T>(random: Random, list: readonly T[]): T => list[random.below(list.length)] as T;
const slotCount = ({ slots }: TestNode): number =>
  slots.reduce((sum, [first, last]) => sum + last - first + 1, 0);
const owners = ({ masters }: Cluster): TestNode[] => masters.filter((node) => node.slots.length > 0);
const lowestSlot = ({ slots }: TestNode): number => slots[0]?.[0] ?? 0;

const CHANGES: Record<string, (cluster: Cluster, random: Random) => Promise<unknown> | undefined> = {
  reshard: (cluster, random) =>
    cluster.reshard({ to: pick(random, cluster.masters), slots: 1 + random.below(MOVED_SLOTS) }),
  rebalance: (cluster, random) =>
    cluster.rebalance({
      weights: new Map(cluster.masters.map((node) => [node, slotCount(node) + random.below(MOVED_SLOTS)])),
      threshold: 0,
    }),
  migrateSlot: async (cluster, random) => {
    const from = pick(random, owners(cluster));
    const others = cluster.masters.filter((node) => node !== from);
    await cluster.migrateSlot({ slot: lowestSlot(from), to: pick(random, others) });
  },
  addMaster: async (cluster) => cluster.reshard({ to: await cluster.addNode(), slots: MOVED_SLOTS }),
  addReplica: (cluster, random) => cluster.addNode({ replicaOf: pick(random, owners(cluster)) }),
  removeNode: (cluster, random) => {
    // Emptying one of the first three masters would take most of a seed's time.
    const small = cluster.masters.filter((node) => slotCount(node) < 1000);
    const nodes = small.length > 0 ? small : cluster.replicas;
    return nodes.length > 0 ? cluster.removeNode(pick(random, nodes)) : undefined;
  },
  failover: (cluster, random) => {
    const masters = owners(cluster).filter(({ replicas }) => replicas.length > 0);
    return masters.length > 0 ? cluster.failover(pick(random, masters)) : undefined;
  },
};

/** The writers run on the nodes' clock and need no sockets, so they also write while the process stalls. */
class Writers {
  readonly acknowledged: string[] = [];
  isStopped = false;
  readonly #cluster: Cluster;
  readonly #clockController: ClockController;
  readonly #random: Random;
  #count = 0;

  constructor(cluster: Cluster, clockController: ClockController, random: Random) {
    this.#cluster = cluster;
    this.#clockController = clockController;
    this.#random = random;
  }

  /** Writes a new key to a master that claims its slot, whether or not the others agree. */
  writeWithin(limitMs: number, slots: number): void {
    this.#clockController.clock.scheduleAfter(this.#random.below(limitMs + 1), () => {
      if (this.isStopped) return;
      const node = pick(this.#random, owners(this.#cluster));
      const slot = Math.min(lowestSlot(node) + this.#random.below(slots), node.slots[0]?.[1] ?? 0);
      void this.#write(node, `{${hashTagForSlot(slot)}}${this.#count++}`, []);
    });
  }

  async #write(node: TestNode, key: string, before: string[][]): Promise<void> {
    const client = new CommandClient(node.backendNode, this.#clockController);
    let asked: TestNode | undefined;
    try {
      await client.runAll([...before, ['SET', key, 'value']]);
      this.acknowledged.push(key);
    } catch (error) {
      const port = Number(/^ASK \d+ .*:(\d+)/.exec((error as Error).message)?.[1]);
      asked = this.#cluster.nodes.find((other) => other.port === port);
    }
    this.#clockController.clock.scheduleAfter(0, () => {
      client.close();
      if (asked !== undefined) void this.#write(asked, key, [['ASKING']]);
    });
  }
}

/** @throws Error with all changes if one fails, if an acknowledged key is gone, or if a slot ends up unserved. */
export async function runMovesBesideWriters(seed: number, steps: number): Promise<void> {
  const random = new Random(seed);
  const version = pick(random, ['6.2', '7.2', '8.8', 'valkey-8.1', 'valkey-9.0'] as const);
  const delayMs = pick(random, [1, 5, 50]);
  await using cluster = await startClusterInMemory({
    clock: 'manual',
    startTime: new Date('2030-01-01'),
    seed,
    version,
    nodeTimeout: '2s',
  });
  const { clockController } = cluster.kit;
  cluster.delayMessages({ min: 0, max: delayMs });
  if (random.below(2) === 0) cluster.delayMessages({ min: 0, max: delayMs }, { scope: 'replication' });

  const writers = new Writers(cluster, clockController, random);
  writers.writeWithin(0, 1);
  const input = clockController.input.bind(clockController);
  clockController.input = (run) => {
    if (!clockController.isHandling && !writers.isStopped) {
      if (random.below(3) === 0) writers.writeWithin(2 * delayMs, MOVED_SLOTS / 2);
      clockController.jumpTo(
        clockController.clock.nowMs() + random.below(random.below(40) === 0 ? STALL_MS : 3),
      );
    }
    input(run);
  };

  const done: string[] = [];
  try {
    for (let step = 0; step < steps; step++) {
      const [name, change] = pick(random, Object.entries(CHANGES));
      done.push(name);
      // A failover is one command, and takes several round trips.
      if (name === 'failover')
        for (let count = 0; count < 20; count++) writers.writeWithin(100 + 8 * delayMs, 1);
      await change(cluster, random);
    }
    writers.isStopped = true;
    await cluster.waitFor('ok', { timeout: '30s' });
    await cluster.advance(STALL_MS);
    await assertNothingIsLost(cluster, writers.acknowledged);
  } catch (error) {
    const story = `seed ${seed} (${version}, ${delayMs} ms): ${done.join(', ')}`;
    throw new Error(`${story}: ${(error as Error).message}`, { cause: error });
  }
}

async function assertNothingIsLost(cluster: Cluster, keys: readonly string[]): Promise<void> {
  const served = cluster.masters.reduce((sum, node) => sum + slotCount(node), 0);
  if (served !== 16_384) throw new Error(`the masters serve ${served} slots`);
  if (keys.length === 0) throw new Error('no write was acknowledged');
  for (const key of keys) {
    if ((await cluster.nodeForKey(key).command('GET', key)) === null)
      throw new Error(`the acknowledged key ${key} is lost`);
  }
}
