/** Who is where and who believes what: addresses that change or are odd, views that stay stale, slots that two nodes claim. */

import type { Instance, NodePlan } from '../../backends/backend.js';
import { invalid, show } from '../../base/arguments.js';
import { Todo } from '../../cluster/cluster-state.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { CommandArgument, OneOrMore } from '../../protocol/types/nodes.js';
import type { Announcement, DisputeOptions, MissedNewsOf } from '../../protocol/types/topology.js';
import { Fault } from '../../testkit/faults/fault.js';
import type { FaultBook } from '../../testkit/faults/fault-book.js';
import { listOf } from '../../testkit/faults/message-filter.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { zoneDirective } from '../../testkit/nodes/zones.js';
import { runOn } from '../operator.js';
import { stateOf } from './cluster-state-of.js';
import { checkMaster } from './moves/node-commands.js';
import { isNews, withoutNews } from './moves/stale-view.js';
import { readinessProblem } from './readiness.js';

/** An update that a node with a stale view ignored. */
export type MissedNews = MissedNewsOf<TestNode>;

/** What addresses and views need of their cluster. */
export interface ViewsOwner {
  readonly pump: RealTimePump;
  readonly nodes: readonly TestNode[];
  readonly book: FaultBook;
  /** Its clients speak TLS. */
  readonly isSecure: boolean;
  assertRunning(): void;
  /** Resolves when the move before this one has come to its end for all nodes. */
  untilCalm(): Promise<void>;
  createInstance(plan: NodePlan): Promise<Instance>;
  /** Lets what was sent at this moment arrive. */
  deliverDue(): Promise<void>;
  waitFor(condition: 'ok' | (() => boolean), options?: { readonly what: string }): Promise<number>;
}

export class ClusterViews {
  readonly #owner: ViewsOwner;
  /** By node: one view may be kept for several reasons at once. */
  readonly #staleViews = new Map<TestNode, Set<Fault<MissedNews>>>();

  constructor(owner: ViewsOwner) {
    this.#owner = owner;
  }

  async announce(nodes: OneOrMore<TestNode>, how: Announcement): Promise<void> {
    const call = 'announce()';
    await this.#owner.untilCalm();
    const { ip, port, busPort, hostname, preferredEndpointType: type } = how;
    const settings: CommandArgument[] = [];
    const set = (directive: string, value: string | number | undefined): void => {
      if (value !== undefined) settings.push(directive, value);
    };
    set('cluster-announce-ip', ip);
    set(this.#owner.isSecure ? 'cluster-announce-tls-port' : 'cluster-announce-port', port);
    set('cluster-announce-bus-port', busPort);
    set('cluster-announce-hostname', hostname);
    set('cluster-preferred-endpoint-type', type);
    if (settings.length === 0)
      invalid(call, 'needs one of ip, port, busPort, hostname, preferredEndpointType');
    const chosen = listOf(nodes);
    for (const node of chosen) await runOn(node, this.#owner.pump, 'CONFIG', 'SET', ...settings);
    for (const node of chosen) await this.#untilKnown(node, ip);
  }

  async changeAddress(node: TestNode): Promise<void> {
    await this.#owner.untilCalm();
    const wasOk = readinessProblem(this.#owner.nodes) === null;
    const instance = await this.#owner.createInstance({
      disk: node.instance.disk,
      version: node.version,
      config: zoneDirective(node.zone),
    });
    this.#owner.assertRunning();
    if (node.isRunning) node.instance.saveData();
    await node.kill();
    node.moveTo(instance);
    this.#owner.pump.input(() => instance.start());
    await this.#untilKnown(node);
    await this.#bringReplicasAlong(node);
    if (wasOk) await this.#owner.waitFor('ok');
  }

  /** Who learns by gossip where its master is now goes on looking for it at the old place. */
  async #bringReplicasAlong(master: TestNode): Promise<void> {
    for (const replica of master.replicas) {
      if (
        replica.state !== 'running' ||
        replica.instance.node.replication.masterAddress()?.port === master.port
      )
        continue;
      await runOn(replica, this.#owner.pump, 'CLUSTER', 'REPLICATE', master.id);
    }
  }

  staleView(node: TestNode): Fault<MissedNews> {
    const faults = this.#staleViews.get(node) ?? new Set();
    this.#staleViews.set(node, faults);
    const fault: Fault<MissedNews> = new Fault(this.#owner.book, `${node.name} has a stale view`, () => {
      faults.delete(fault);
      if (faults.size === 0) node.instance.busFilter = null;
    });
    faults.add(fault);
    node.instance.busFilter = (message) => {
      const state = stateOf(node);
      if (state === null) return null;
      if (isNews(message, state)) {
        const from = this.#owner.nodes.find(({ id }) => id === message.sender) ?? null;
        for (const one of faults)
          one.count({ atMs: this.#owner.pump.clock.nowMs(), from, type: message.type });
      }
      return withoutNews(message, state);
    };
    return fault;
  }

  async disputeSlot(
    slot: number,
    claimants: readonly [TestNode, TestNode],
    options: DisputeOptions = {},
  ): Promise<Fault<MissedNews>> {
    const call = 'disputeSlot()';
    if (claimants[0] === claimants[1])
      invalid(call, `takes an array of two different masters, got ${show(claimants)}`);
    const nodes = claimants.map((node) => checkMaster(call, 'claimants', node));
    const { epochs } = options;
    const stale = nodes.map((node) => this.staleView(node));
    try {
      for (const [index, node] of nodes.entries()) await this.#claim(node, slot, epochs?.[index]);
      await this.#owner.deliverDue();
    } catch (error) {
      for (const view of stale) view.dispose();
      throw error;
    }
    const names = nodes.map(({ name }) => name).join(' and ');
    return new Fault(this.#owner.book, `${names} claim slot ${slot}`, () => {
      for (const view of stale) view.dispose();
    });
  }

  async #claim(node: TestNode, slot: number, epoch: number | undefined): Promise<void> {
    if (epoch !== undefined) this.#setEpoch(node, epoch);
    const state = stateOf(node);
    if (state?.slots.ownerOf(slot) === state?.myself) return;
    await runOn(node, this.#owner.pump, 'CLUSTER', 'SETSLOT', slot, 'NODE', node.id);
  }

  #setEpoch({ process }: TestNode, epoch: number): void {
    this.#owner.pump.input(() =>
      process.deliver(() => {
        const state = process.node.cluster?.state;
        if (state === undefined) return;
        state.myself.configEpoch = epoch;
        state.currentEpoch = Math.max(state.currentEpoch, epoch);
        state.doBeforeSleep(Todo.SAVE_CONFIG);
      }),
    );
  }

  /** @param ip that it announces; '' or left out: any. */
  async #untilKnown(node: TestNode, ip = ''): Promise<void> {
    await this.#owner.waitFor(
      () => {
        const own = stateOf(node)?.myself;
        if (own === undefined) return true;
        return this.#owner.nodes.every((viewer) => {
          if (viewer === node || viewer.state !== 'running') return true;
          const seen = stateOf(viewer)?.nodes.get(own.id);
          return (
            seen === undefined ||
            (seen.port === own.port &&
              seen.tlsPort === own.tlsPort &&
              seen.busPort === own.busPort &&
              seen.hostname === own.hostname &&
              (ip === '' || seen.ip === ip))
          );
        });
      },
      { what: `all nodes to know where ${node.name} is` },
    );
  }
}
