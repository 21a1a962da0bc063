/** Draws slot moves of every kind, restarts and faults from a seed, and runs them without a wait between them. */
import { type Cluster, keyForSlot, type TestNode } from '../../../src/index.js';
import { startClusterInMemory } from '../../../src/kit/start/start-cluster.js';
import { Random } from '../../../src/server/time/random.js';

const SLOTS_WITH_KEYS = 40;
const MAX_NODES = 10;

interface Choice {
  readonly cluster: Cluster;
  pick<T>(list: readonly T[]): T;
  /** Masters with a running replica. */
  readonly shards: readonly TestNode[];
  readonly masters: readonly TestNode[];
}

/** @returns a description of the step, or null if no node is suitable for it. */
type Step = (choice: Choice) => Promise<string | null>;

const STEPS: readonly Step[] = [
  async ({ cluster, pick, shards }) => {
    if (shards.length === 0) return null;
    const master = pick(shards);
    const mode = pick(['graceful', 'force', 'takeover', 'crash'] as const);
    const { promoted } = await cluster.failover(pick([master, ...runningReplicas(master)]), {
      mode,
      oldMaster: 'replica',
    });
    return `${mode} failover of ${master.name} to ${promoted.name}`;
  },
  async ({ cluster, pick, masters }) => {
    const slot = pick(slotsWithKeys());
    const to = pick(masters.filter((master) => master !== cluster.nodeForSlot(slot)));
    await cluster.migrateSlot({ slot, to });
    return `slot ${slot} to ${to.name}`;
  },
  async ({ cluster, pick, masters }) => {
    const to = pick(masters);
    await cluster.reshard({ to, slots: pick([1, 100, 1000]) });
    return `reshard to ${to.name}`;
  },
  async ({ cluster }) => `rebalance of ${(await cluster.rebalance()).moved} slots`,
  async ({ cluster, pick, masters }) => {
    if (cluster.nodes.length >= MAX_NODES) return null;
    const master = pick([...masters, null]);
    const node = await cluster.addNode(master === null ? {} : { replicaOf: master });
    return `${node.name} joins ${master === null ? 'as a master' : master.name}`;
  },
  async ({ cluster, pick, masters }) => {
    const leaving = pick(masters.length > 3 ? cluster.nodes : cluster.replicas);
    if (leaving === undefined) return null;
    await cluster.removeNode(leaving);
    return `${leaving.name} leaves`;
  },
  async ({ cluster, pick }) => {
    const node = pick(cluster.nodes);
    await cluster.changeAddress(node);
    return `new address ${node.name}`;
  },
  async ({ cluster, pick }) => {
    const node = pick(cluster.nodes);
    await node.restart({ data: 'kept' });
    return `restart of ${node.name}`;
  },
  async ({ cluster, pick }) => {
    const node = pick(cluster.nodes);
    node.pause();
    await cluster.advance(pick([100, 3000]));
    node.resume();
    return `pause of ${node.name}`;
  },
  async ({ cluster, pick }) => {
    for (const fault of cluster.faults) fault.dispose();
    cluster.delayMessages({ min: 1, max: pick([20, 200]) });
    await cluster.advance(pick([0, 50]));
    return 'slow links';
  },
  async ({ cluster, pick }) => {
    for (const fault of cluster.faults) fault.dispose();
    cluster.dropMessages({ type: pick(['PING', 'PONG']), probability: 0.2 });
    await cluster.advance(pick([0, 50]));
    return 'lossy links';
  },
  ({ cluster }) => {
    cluster.heal();
    return Promise.resolve('heal');
  },
];

function slotsWithKeys(): number[] {
  return Array.from({ length: SLOTS_WITH_KEYS }, (_, index) => index * 409);
}

function runningReplicas(master: TestNode): TestNode[] {
  return master.replicas.filter(({ state }) => state === 'running');
}

/** @throws Error with all steps when one fails, or when the cluster is not as it should be in the end. */
export async function runRandomMoves(seed: number, steps: number): Promise<void> {
  await using cluster = await startClusterInMemory({
    clock: 'manual',
    startTime: new Date('2030-01-01'),
    seed,
    nodeTimeout: '5s',
  });
  const random = new Random(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)] as T;
  for (const slot of slotsWithKeys())
    await cluster.nodeForSlot(slot).command('SET', keyForSlot(slot), 'value');
  const done: string[] = [];
  try {
    for (let step = 0; step < steps; step++) {
      const masters = cluster.masters.filter(({ state }) => state === 'running');
      const shards = masters.filter(
        (master) => master.slots.length > 0 && runningReplicas(master).length > 0,
      );
      const index = random.below(STEPS.length);
      done.push(`step ${index}`);
      const words = await (STEPS[index] as Step)({ cluster, pick, masters, shards });
      done[done.length - 1] = words ?? 'nothing';
    }
    cluster.heal();
    await cluster.waitFor('ok');
    for (const slot of slotsWithKeys()) {
      const value = await cluster.nodeForSlot(slot).command('GET', keyForSlot(slot));
      if (value !== 'value') throw new Error(`the key of slot ${slot} is ${String(value)}`);
    }
  } catch (error) {
    throw new Error(`seed ${seed}: ${done.join('; ')}: ${(error as Error).message}`, { cause: error });
  }
}
