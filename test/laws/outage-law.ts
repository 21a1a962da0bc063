/** The handle describes its nodes truthfully during any outage, and reads the data that clients read. */
import { Cluster, Redis } from 'ioredis';
import { expect } from 'vitest';
import { keyForSlot, startCluster, startSentinel, startServer, type TestNode } from '../../src/index.js';
import { pick } from '../../src/kit/simulation/pick.js';
import { Random } from '../../src/server/time/random.js';
import { randomLayout } from '../kit/start/layout/layouts.js';
import { membersOf } from './run.js';

const SLOT_COUNT = 16_384;
const STEPS = 30;
const KEYS = [0, 3000, 6000, 9000, 12_000, 16_383].map((slot) => keyForSlot(slot));

export const STARTS = {
  cluster: (options) => startCluster({ masters: 3, nodeTimeout: '2s', ...options }),
  sentinel: (options) => startSentinel({ downAfter: '2s', failoverTimeout: '5s', ...options }),
  standalone: (options) => startServer(options),
};

export type Topology = keyof typeof STARTS;

const hasSlot = (slots: TestNode['slots'], slot: number): boolean =>
  slots.some(([first, last]) => first <= slot && slot <= last);

class Story {
  readonly told: string[] = [];
  readonly #handle;
  readonly #topology: Topology;
  readonly #random: Random;
  readonly #isolated = new Set<TestNode>();

  constructor(handle, topology: Topology, seed: number) {
    this.#handle = handle;
    this.#topology = topology;
    this.#random = new Random(seed);
  }

  async step(): Promise<void> {
    const handle = this.#handle;
    const members: TestNode[] = membersOf(handle);
    const masters = members.filter(({ role }) => role === 'master');
    const node = pick(pick([members, masters.length > 0 ? masters : members], this.#random), this.#random);
    const recover = async (): Promise<void> => {
      this.#heal();
      for (const one of members) one.resume();
      for (const one of members) if (!one.isRunning) await one.restart({ data: 'kept' });
      await handle.runUntil('ok', { timeout: '30s' });
    };
    const onNode = {
      crash: () => node.kill(),
      freeze: () => node.pause(),
      isolate: () => this.#isolated.add(node) && handle.isolate(node),
      resume: () => node.resume(),
      restart: () => node.restart({ data: pick(['kept', 'lost'] as const, this.#random) }),
    };
    const onAll = {
      'crash all': () => Promise.all(members.map((one) => one.kill())),
      'fail over': () => this.#failOver(),
      heal: () => this.#heal(),
      recover,
      'advance a little': () => handle.advance(1 + this.#random.below(3000)),
      'advance until ok': () => handle.runUntil('ok', { timeout: '15s' }),
    };
    const frequent = ['crash', 'freeze', 'fail over', 'recover', 'advance until ok', 'advance until ok'];
    const name = pick([...Object.keys({ ...onNode, ...onAll }), ...frequent, ...frequent], this.#random);
    this.told.push(name in onNode ? `${name} node ${members.indexOf(node)}` : name);
    await { ...onNode, ...onAll }[name]();
    await handle.advance(0);
  }

  async check(): Promise<void> {
    const handle = this.#handle;
    const nodes: TestNode[] = handle.nodes;
    for (const node of nodes) {
      if (node.state === 'running') await this.#checkOwnView(node);
      expect(node.master === null, `whether ${node} has no master`).toBe(node.role === 'master');
      expect(node.replicas, `the replicas of ${node}`).toEqual(nodes.filter(({ master }) => master === node));
    }
    if (this.#topology === 'cluster') this.#checkSlots(nodes);
    if (await handle.runUntil('ok', { timeout: 0 })) await this.#checkData();
  }

  #heal(): void {
    this.#handle.heal();
    this.#isolated.clear();
  }

  /** Promotes a replica that is not cut off. A refusal or a timeout is a valid outcome. */
  async #failOver(): Promise<void> {
    const replicas = this.#reachable(this.#handle.replicas);
    if (replicas.length === 0) return;
    const to = pick(replicas, this.#random);
    const promoting =
      this.#topology === 'cluster'
        ? this.#handle.failover(to, { mode: pick(['force', 'takeover'], this.#random) })
        : this.#handle.failover({ to, mode: 'force' });
    await promoting.catch((error) => {
      expect(error.code, error.stack).toMatch(/^(INVALID_ARGUMENT|COMMAND_FAILED|TIMEOUT)$/);
    });
  }

  #reachable(nodes: readonly TestNode[]): TestNode[] {
    return nodes.filter((node) => node.state === 'running' && !this.#isolated.has(node));
  }

  async #checkOwnView(node: TestNode): Promise<void> {
    if (this.#topology !== 'cluster') {
      const port = /^master_port:(\d+)/m.exec(String(await node.command('INFO', 'replication')))?.[1];
      expect(node.master?.port, `the master of ${node}`).toBe(port && Number(port));
      return;
    }
    const own = /^.*myself.*$/m.exec(String(await node.command('CLUSTER', 'NODES')))![0];
    const [id, , flags, master, , , , , ...slots] = own.split(' ');
    expect([node.id, node.role, node.master?.id ?? '-', node.toJSON().slots], own).toEqual([
      id,
      flags!.includes('slave') ? 'replica' : 'master',
      master,
      slots.join(' '),
    ]);
  }

  #checkSlots(nodes: readonly TestNode[]): void {
    const ranges = nodes.map(({ slots }) => slots);
    const edges = ranges.flat().flatMap(([first, last]) => [first, last + 1]);
    for (const slot of new Set([0, ...edges.filter((edge) => edge < SLOT_COUNT)])) {
      const claimants = nodes.filter((_, index) => hasSlot(ranges[index]!, slot));
      expect(claimants, `the nodes that have slot ${slot}`).not.toEqual([]);
      expect(claimants).toContain(this.#handle.nodeForSlot(slot));
      const stopped = claimants.filter(({ isRunning }) => !isRunning);
      expect(stopped.length, `the stopped nodes that have slot ${slot}`).toBeLessThan(2);
    }
  }

  async #checkData(): Promise<void> {
    const client = this.#connect().on('error', () => undefined);
    try {
      await client.set(pick(KEYS, this.#random), `step ${this.told.length}`);
      const entries = await Promise.all(KEYS.map(async (key) => [key, await client.get(key)]));
      const read = Object.fromEntries(entries.filter(([, value]) => value !== null));
      expect(await this.#handle.getData()).toEqual(read);
    } finally {
      client.disconnect();
    }
  }

  /** A new client on the side of the majority. It finds the masters by itself. */
  #connect(): Cluster | Redis {
    const handle = this.#handle;
    if (this.#topology === 'standalone') return new Redis(handle.url);
    const seeds = this.#reachable(handle.sentinels ?? handle.nodes).map(({ address }) => address);
    // The ready check of a cluster client may go to a frozen replica.
    return this.#topology === 'cluster'
      ? new Cluster(seeds, { enableReadyCheck: false })
      : new Redis({ sentinels: seeds, name: handle.name });
  }
}

/** Runs one random sequence of outages, and checks the handle's description of the nodes after each step. */
export async function checkOutages(topology: Topology, seed: number): Promise<void> {
  await using handle = await STARTS[topology]({ seed, clock: 'manual', replicas: 1 + (seed % 2) });
  await tellStory(handle, topology, seed);
}

/** Runs such a sequence on a random layout, after each of its masters has crashed once. */
export async function checkUnevenOutages(seed: number): Promise<void> {
  const layout = randomLayout(new Random(seed));
  const version = seed % 2 === 0 ? '7.2' : 'valkey-9.1';
  await using cluster = await startCluster({ layout, version, seed, clock: 'manual', nodeTimeout: '2s' });
  const voters = layout.filter(({ slots }) => slots.length > 0).length;
  for (const [index, { slots, replicas }] of layout.entries()) {
    const master = cluster.masters[index]!;
    const candidates = master.replicas;
    // An election needs a majority of the masters that have slots. Only Valkey replaces a master without slots.
    const canElect = replicas > 0 && (slots.length > 0 ? voters >= 3 : version !== '7.2');
    await master.kill();
    await cluster.advance('40s');
    const promoted = candidates.filter(({ role }) => role === 'master').map((node) => node.slots);
    const context = `Seed ${seed}, after a crash of master ${index}\n${cluster}`;
    expect(promoted, context).toEqual(canElect ? [slots] : []);
    const isUnneeded = slots.length === 0 && replicas === 0;
    expect(await cluster.runUntil('ok', { timeout: 0 }), context).toBe(canElect || isUnneeded);
    await cluster.reset();
  }
  // The sequence isolates nodes, which needs at least two of them.
  if (cluster.nodes.length > 1) await tellStory(cluster, 'cluster', seed);
}

async function tellStory(handle, topology: Topology, seed: number): Promise<void> {
  const story = new Story(handle, topology, seed);
  try {
    for (let step = 0; step < STEPS; step++) {
      await story.step();
      await story.check();
    }
  } catch (error) {
    (error as Error).message += `\nSeed ${seed}, after: ${story.told.join(', ')}\n${handle}`;
    throw error;
  }
}
