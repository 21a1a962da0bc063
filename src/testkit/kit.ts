/** Creates the parts that every deployment has and joins them. Each declares what it needs, and knows nothing of the others. */

import type { Backend, Instance, UnderWay } from '../backends/backend.js';
import { assertSocketsCanWork } from '../io/fake-timers.js';
import type { RealTimePump } from '../io/real-time-pump.js';
import type { Network } from '../network/network.js';
import type { NodeProcess } from '../network/node-process.js';
import type { CallTarget } from '../protocol/check-calls.js';
import { NodeDirectory } from '../protocol/node-directory.js';
import { assertAble } from '../protocol/refusals.js';
import { Clients } from './clients/clients.js';
import { Pushes } from './clients/pushes.js';
import { Data } from './data/data.js';
import type { EventLog } from './events/event-log.js';
import { Events } from './events/events.js';
import { Faults } from './faults/faults.js';
import { Lifecycle } from './lifecycle/lifecycle.js';
import { Addresses } from './nodes/addresses.js';
import { RunningState } from './nodes/running-state.js';
import type { NodeOwner } from './nodes/test-node.js';
import { TestNode } from './nodes/test-node.js';
import { IdleTime } from './time/idle-time.js';
import { beginFormation, beginRun } from './time/seeded-run.js';
import { Time } from './time/time.js';
import { TimeControl } from './time/time-control.js';
import { whatIsUnderWay } from './time/under-way.js';
import type { Topology } from './topology.js';

export interface Foundation {
  readonly seed: number;
  /** The call that starts the same nodes again; absent for nodes that we did not start. */
  readonly repeatLine?: () => string;
  readonly backend: Backend;
  readonly log: EventLog;
  /** Where failure reports go; null: where the environment says. */
  readonly reportFolder: string | null;
}

export class Kit<Formed extends Topology = Topology> {
  readonly backend: Backend;
  readonly pump: RealTimePump;
  readonly network: Network;
  readonly log: EventLog;
  readonly reportFolder: string | null;
  /** All nodes, running or not. The parts share this array. */
  readonly members: TestNode[] = [];
  readonly running = new RunningState();
  readonly nodes: NodeDirectory<TestNode>;
  readonly events: Events;
  readonly time: Time;
  readonly faults: Faults;
  readonly clients: Clients;
  readonly pushes: Pushes;
  readonly addresses: Addresses;
  readonly data: Data;
  readonly life: Lifecycle;
  readonly topology: Formed;
  /** What every public call is checked against. */
  readonly callTarget: CallTarget;
  readonly #nodeOwner: NodeOwner;

  /** @param createTopology may keep the kit, and use `time`, `faults` and `clients` at once. */
  constructor(
    { seed, repeatLine, backend, log, reportFolder }: Foundation,
    createTopology: (kit: Kit) => Formed,
  ) {
    const { pump, network } = backend;
    const { members: nodes, running } = this;
    this.backend = backend;
    this.pump = pump;
    this.network = network;
    this.log = log;
    this.reportFolder = reportFolder;
    const nowMs = (): number => pump.clock.nowMs();
    this.events = new Events({ seed, repeatLine, log, nodes, nowMs });
    const shared = {
      seed,
      pump,
      network,
      log,
      nodes,
      names: this.events.names,
      assertRunning: () => running.assertRunning(),
      settle: () => this.time.settle(),
      waitInRealTime: (...wait: Parameters<Time['waitInRealTime']>) => this.time.waitInRealTime(...wait),
    };

    const control = new TimeControl(pump);
    const idleTime = new IdleTime(nodes, pump, network, log);
    control.idleTime = idleTime;
    pump.rush = (targetMs) => idleTime.rush(targetMs);
    pump.onShift = (byMs) => {
      network.shiftTime(byMs);
      this.events.shiftTimeline(byMs);
    };
    const underWay = (): UnderWay | null =>
      whatIsUnderWay(nodes, book.active, this.clients.blockedClients, network, topology);
    this.time = new Time({
      ...shared,
      control,
      backendTime: backend.createTime?.(underWay) ?? control,
      problem: (condition) => topology.problem(condition),
      failure: (code, message) => this.events.failure(code, message),
    });
    this.faults = new Faults(shared);
    const { book, links } = this.faults;
    this.clients = new Clients({
      ...shared,
      book,
      node: (which) =>
        which === topology.endpoint?.port ? topology.endpoint.primary : this.nodes.node(which),
    });
    this.pushes = new Pushes({ ...shared, clients: this.clients.faults });
    this.addresses = new Addresses(shared);

    const topology = createTopology(this);
    this.topology = topology;
    this.nodes = new NodeDirectory(nodes, topology);
    this.data = new Data({
      ...shared,
      nodeForSlot: (slot) => this.nodes.nodeForSlot(slot),
      deliverDue: () => this.time.advance(0),
    });
    this.life = new Lifecycle({
      ...shared,
      backend,
      topology,
      running,
      endWaits: () => this.time.endWaits(),
      endFaults: () => book.disposeAll(),
      forgetThePast: () => this.#forgetThePast(),
    });
    this.callTarget = {
      topology: topology.kind,
      nodes,
      admit: (call, demands) => {
        if (demands.worksStopped) return;
        running.assertRunning();
        assertAble(call, backend, demands);
        if (demands.isAsync) assertSocketsCanWork(call);
      },
    };
    this.#nodeOwner = {
      ...shared,
      callTarget: this.callTarget,
      roles: topology,
      links,
      clients: this.clients.faults,
      pushes: this.pushes,
      countersOf: (node) => this.clients.countersOf(node),
      recordEvent: (node, event) => log.record({ atMs: nowMs(), node: node.name, event }),
    };
  }

  /** Makes an instance a member. It is not started. */
  addNode(instance: Instance, zone: string | null = null): TestNode {
    const node = new TestNode(this.#nodeOwner, instance, zone);
    this.clients.watch(node);
    instance.toldAddresses = this.addresses.of;
    this.members.push(node);
    return node;
  }

  /** Starts all members at the same instant. */
  startNodes(): void {
    this.pump.input(() => {
      beginFormation(this.pump, this.#builtIn);
      for (const { instance } of this.members) instance.start();
    });
  }

  #forgetThePast(): void {
    this.log.clear();
    this.clients.reset();
    this.pushes.reset();
    this.addresses.restore();
    this.time.restoreFlow();
    this.beginRun();
  }

  /** The nodes are ready for a test: the timeline starts, and what follows depends only on the seed. */
  beginRun(): void {
    this.faults.book.random.restart(0);
    beginRun(this.pump, this.#builtIn);
    this.events.beginTimeline();
  }

  get #builtIn(): NodeProcess[] {
    return this.members.flatMap(({ instance }) => instance.builtIn ?? []);
  }
}
