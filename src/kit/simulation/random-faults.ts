/** Random faults: what one step of a simulation does to its cluster. */

import type { Random } from '../../server/time/random.js';
import type { Fault } from '../components/faults/fault.js';
import type { Partition } from '../components/faults/link-faults.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { SimulationContext } from './context.js';
import { oneChanceIn, pick } from './pick.js';
import type { FaultKind } from './simulation-options.js';
import type { SimulatedMigrations } from './slot-migrations.js';

/** The relative frequency with which each kind of fault is drawn. */
const WEIGHTS: Readonly<Record<FaultKind, number>> = {
  crash: 6,
  pause: 4,
  suspend: 1,
  partition: 6,
  reconnect: 2,
  failover: 5,
  migrate: 5,
  config: 1,
  delay: 1,
  drop: 1,
  clock: 2,
  identity: 1,
};
/** The longest delay that the `delay` fault adds to a message. */
const LONGEST_DELAY_MS = 400;
/** The highest percentage of messages that the `drop` fault loses. */
const MAX_LOST = 30;
const ONE_WAY_ONCE_IN = 5;
const LONGEST_SUSPENSION_MS = 20_000;
/**
 * The longest time that a restarted node loads its data. It exceeds some node timeouts, so a loading master
 * can be replaced.
 */
const LONGEST_LOADING_MS = 9000;
/**
 * The largest backward jump of a node's clock. Unlike a forward jump, it must fit into the time that a healed
 * cluster gets to catch up.
 */
const LONGEST_JUMP_BACK_MS = 10_000;
const LONGEST_JUMP_MS = 3_600_000;
/** One restart in this many keeps the data. */
const KEPT_DATA_ONCE_IN = 3;
const LOADING_ONCE_IN = 4;
const FAILOVERS: readonly (readonly string[])[] = [[], [], [], ['FORCE'], ['FORCE'], ['TAKEOVER']];
/** Directives that decide which master a replica follows, and how it gets the data. */
const SETTINGS: readonly (readonly [name: string, byDefault: string, ...others: readonly string[]])[] = [
  ['cluster-allow-replica-migration', 'yes', 'no'],
  ['cluster-migration-barrier', '1', '0', '2'],
  ['cluster-replica-validity-factor', '10', '1'],
  ['repl-backlog-size', '1048576', '16384'],
  ['repl-diskless-load', 'disabled', 'swapdb'],
];

export class RandomFaults {
  readonly #run: SimulationContext;
  readonly #random: Random;
  readonly #migrations: SimulatedMigrations;
  readonly #kinds: readonly FaultKind[];
  /** The active partitions, oldest first. */
  readonly #partitions: Partition[] = [];
  #messageFault: Fault | null = null;
  #hasSettings = false;

  constructor(run: SimulationContext, kinds: readonly FaultKind[], migrations: SimulatedMigrations) {
    this.#run = run;
    this.#random = run.random;
    this.#migrations = migrations;
    this.#kinds = kinds.flatMap((kind) => Array.from({ length: WEIGHTS[kind] }, () => kind));
  }

  /** Starts or ends one random fault. */
  async next(): Promise<void> {
    const kind = pick(this.#kinds, this.#random);
    switch (kind) {
      case 'crash':
        return await this.#crash();
      case 'pause':
        return this.#pause();
      case 'partition':
        return oneChanceIn(3, this.#random) ? this.#healOne() : this.#partition();
      case 'reconnect':
        return this.#breakConnections();
      case 'suspend':
        return await this.#suspend();
      case 'clock':
        return this.#jumpClock();
      case 'identity':
        return await this.#loseIdentity();
      case 'failover':
        return this.#failOver();
      case 'migrate':
        return this.#migrations.begin();
      case 'config':
        return this.#configure();
      case 'delay':
      case 'drop':
        return this.#toggleMessageFault(kind);
    }
  }

  #anyNode(): TestNode {
    return pick(this.#run.cluster.nodes, this.#random);
  }

  async #crash(): Promise<void> {
    const node = this.#anyNode();
    if (node.isRunning) {
      this.#run.note(`kill ${node.name} (${node.role})`);
      await node.kill();
    } else {
      const data = oneChanceIn(KEPT_DATA_ONCE_IN, this.#random) ? 'kept' : 'lost';
      const loadingFor = oneChanceIn(LOADING_ONCE_IN, this.#random)
        ? this.#random.below(LONGEST_LOADING_MS)
        : 0;
      this.#run.note(`restart ${node.name}, data ${data}, loading for ${loadingFor} ms`);
      await node.restart({ data, loadingFor });
    }
  }

  #pause(): void {
    const node = this.#anyNode();
    if (node.state === 'running') {
      this.#run.note(`pause ${node.name} (${node.role})`);
      node.pause();
    } else if (node.state === 'paused') {
      this.#run.note(`resume ${node.name}`);
      node.resume();
    }
  }

  /** Pauses all nodes while time passes, as when the machine is suspended. */
  async #suspend(): Promise<void> {
    const running = this.#run.cluster.nodes.filter(({ state }) => state === 'running');
    const durationMs = 1 + this.#random.below(LONGEST_SUSPENSION_MS);
    this.#run.note(`pause all nodes for ${durationMs} ms`);
    for (const node of running) node.pause();
    await this.#run.cluster.advance(durationMs);
    for (const node of running) node.resume();
  }

  #jumpClock(): void {
    const node = this.#anyNode();
    const byMs = oneChanceIn(2, this.#random)
      ? 1 + this.#random.below(LONGEST_JUMP_MS)
      : -1 - this.#random.below(LONGEST_JUMP_BACK_MS);
    this.#run.note(`the clock of ${node.name} jumps by ${byMs} ms`);
    node.jumpClock(byMs);
  }

  async #loseIdentity(): Promise<void> {
    const node = this.#anyNode();
    const data = oneChanceIn(KEPT_DATA_ONCE_IN, this.#random) ? 'kept' : 'lost';
    const { cluster, formerIds } = this.#run;
    // A majority of the masters must keep their ids, or no replica could be elected.
    const masters = cluster.nodes.filter((node) => node.role === 'master' && node.slots.length > 0);
    if (formerIds.size >= Math.floor((masters.length - 1) / 2)) return;
    this.#run.note(`${node.name} (${node.role}) comes back without its nodes.conf, data ${data}`);
    formerIds.set(node.id, node);
    await node.restart({ nodesConf: 'lost', data });
  }

  /**
   * Breaks all connections of a random node. Data in flight is lost, and data on new connections can overtake
   * delayed data on old ones.
   */
  #breakConnections(): void {
    const node = this.#anyNode();
    this.#run.note(`the connections of ${node.name} break`);
    const { network, name } = node.process;
    this.#run.cluster.kit.clockController.input(() => network.breakConnectionsOf(name));
  }

  /** The commands that restore the default directives. */
  get resettingCommands(): readonly (readonly string[])[] {
    return this.#hasSettings ? SETTINGS.map(([name, byDefault]) => ['CONFIG', 'SET', name, byDefault]) : [];
  }

  #configure(): void {
    this.#hasSettings = true;
    const [name, ...values] = pick(SETTINGS, this.#random);
    const value = pick(values, this.#random);
    const node = this.#anyNode();
    if (node.state !== 'running') return;
    this.#run.note(`CONFIG SET ${name} ${value} at ${node.name}`);
    this.#run.router.sendOnce(node, ['CONFIG', 'SET', name, value], () => undefined);
  }

  #partition(): void {
    const { nodes } = this.#run.cluster;
    const node = pick(nodes, this.#random);
    const spared = pick(
      nodes.filter((other) => other !== node),
      this.#random,
    );
    const group = nodes.filter(
      (other) => other === node || (other !== spared && oneChanceIn(3, this.#random)),
    );
    const oneWay = oneChanceIn(ONE_WAY_ONCE_IN, this.#random);
    this.#run.note(`partition ${group.map(({ name }) => name).join(' ')}${oneWay ? ', one way' : ''}`);
    this.#partitions.push(this.#run.cluster.partition(group, { oneWay }));
  }

  #healOne(): void {
    const oldest = this.#partitions.shift();
    if (oldest === undefined) return;
    this.#run.note('heal a partition');
    oldest.heal();
  }

  /** Sends CLUSTER FAILOVER to a random replica. A refusal, as when its master is down, is ignored. */
  #failOver(): void {
    const candidates = this.#run.cluster.replicas.filter(({ state }) => state === 'running');
    if (candidates.length === 0) return;
    const replica = pick(candidates, this.#random);
    const command = ['CLUSTER', 'FAILOVER', ...pick(FAILOVERS, this.#random)];
    this.#run.note(`${command.join(' ')} at ${replica.name}`);
    const { router, takeovers } = this.#run;
    const isTakeover = command.includes('TAKEOVER');
    takeovers.wasSent ||= isTakeover;
    if (isTakeover) takeovers.pending.add(replica);
    router.sendOnce(replica, command, () => isTakeover && takeovers.pending.delete(replica));
  }

  /** Starts to delay or drop a node's messages, or ends such a fault if one is active. */
  #toggleMessageFault(kind: 'delay' | 'drop'): void {
    if (this.#messageFault !== null) {
      this.#run.note('end a message fault');
      this.#messageFault.dispose();
      this.#messageFault = null;
      return;
    }
    const from = this.#anyNode();
    if (kind === 'delay') {
      const max = 1 + this.#random.below(LONGEST_DELAY_MS);
      this.#run.note(`delay messages from ${from.name} by up to ${max} ms`);
      this.#messageFault = this.#run.cluster.delayMessages({ min: 0, max }, { from });
    } else {
      const percent = 1 + this.#random.below(MAX_LOST);
      this.#run.note(`drop ${percent}% of the messages from ${from.name}`);
      this.#messageFault = this.#run.cluster.dropMessages({ from, probability: percent / 100 });
    }
  }
}
