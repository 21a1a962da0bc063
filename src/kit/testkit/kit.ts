/**
 * Creates and connects the components of a deployment: time, faults, clients, hostnames and so on. Each sees
 * the Core, and only the other components that its type names.
 */

import { PendingCalls } from '../../api/calls/pending-calls.js';
import type { Demands } from '../../api/check-calls.js';
import { NodeDirectory } from '../../api/node-directory.js';
import { assertAble } from '../../api/refusals.js';
import { startRealTimer } from '../../runtime/natives.js';
import { assertOpenSocketsCanWork } from '../../server/io/fake-timers.js';
import type { NodeProcess } from '../../server/virtual-network/node-process.js';
import type { Instance } from '../backends/backend.js';
import { NameTable } from '../routing/name-table.js';
import type { Rule } from '../routing/rule.js';
import { Clients } from './clients/clients.js';
import { Pushes } from './clients/pushes.js';
import { Core, type Foundation } from './core.js';
import { Events } from './events/events.js';
import { ActiveFaults } from './faults/active-faults.js';
import { LinkFaults } from './faults/link-faults.js';
import { Lifecycle } from './lifecycle/lifecycle.js';
import { describeBlocked } from './lifecycle/waiting-report.js';
import { Hostnames } from './names/hostnames.js';
import { Addresses } from './nodes/addresses.js';
import { TestNode } from './nodes/test-node.js';
import { whatIsInProgress } from './time/in-progress.js';
import { beginFormation, beginRun } from './time/seeded-run.js';
import { Time } from './time/time.js';
import type { Topology } from './topology.js';

export class Kit<Formed extends Topology = Topology> extends Core {
  readonly calls: PendingCalls = new PendingCalls(startRealTimer, () => describeBlocked([this]).join('\n'));
  readonly events: Events = new Events(this);
  readonly time: Time = new Time(this, () => whatIsInProgress(this));
  readonly faults: ActiveFaults = new ActiveFaults(this);
  readonly links: LinkFaults = new LinkFaults(this);
  readonly clients: Clients = new Clients(this);
  readonly pushes: Pushes = new Pushes(this);
  readonly addresses: Addresses = new Addresses(this);
  readonly nameTable: NameTable = new NameTable();
  /**
   * The rules that route clients' connections to this deployment, in the order in which the router tries
   * them.
   */
  readonly rules: Rule[] = [this.nameTable];
  readonly hostnames: Hostnames = new Hostnames(this);
  readonly life: Lifecycle = new Lifecycle(this);
  readonly topology: Formed;
  readonly nodes: NodeDirectory<TestNode>;
  #eventsBeforeRun = -1;

  constructor(foundation: Foundation, createTopology: (kit: Kit) => Formed) {
    super(foundation);
    this.topology = createTopology(this);
    this.nodes = new NodeDirectory(this.topology.dataNodes, this.topology, this.members, this.noun);
  }

  /** Throws if the deployment is stopped or cannot serve a call. It runs before every public call. */
  admit(call: string, demands: Demands): void {
    if (demands.worksStopped) return;
    this.assertRunning();
    assertAble(call, this.backend, demands);
    if (demands.isAsync) assertOpenSocketsCanWork(call);
  }

  /** Adds a backend's instance to the deployment as a node, without starting it. */
  addNode(instance: Instance, zone: string | null = null, Handle = TestNode): TestNode {
    const node = new Handle(this, instance, zone);
    this.clients.watch(node);
    instance.advertisedAddresses = this.addresses.of;
    this.members.push(node);
    this.hostnames.onInstance(node);
    this.links.onInstance(node);
    this.life.formerPorts.onAdded(node);
    return node;
  }

  /** Starts the nodes at the same instant of virtual time. */
  startNodes(nodes: readonly TestNode[] = this.members): void {
    this.pump.input(() => {
      beginFormation(this.pump, this.builtIn);
      for (const { instance } of nodes) instance.start();
    });
  }

  /** Clears the event log and counters, and restores the clock, as the last step of reset(). */
  clearHistory(rewinds: boolean): void {
    this.log.clear();
    this.clients.reset();
    this.pushes.reset();
    this.time.restoreFlow();
    if (rewinds) this.time.rewind();
    this.time.twoClocks.onReset();
    this.beginRun();
  }

  /**
   * Starts the timeline and reseeds the random generators, so that the next test depends only on the seed.
   */
  beginRun(): void {
    this.faults.random.restart(0);
    beginRun(this.pump, this.builtIn);
    this.events.beginTimeline();
    this.#eventsBeforeRun = this.log.total;
  }

  /**
   * Reseeds the nodes and restarts their heartbeats, provided that no event was logged since beginRun() and
   * no fault is active. The test then does not depend on how much real time has passed since the nodes
   * started.
   */
  restartUnusedRun(): void {
    if (this.log.total === this.#eventsBeforeRun && this.faults.active.length === 0)
      beginRun(this.pump, this.builtIn);
  }

  /** The built-in nodes, which are those that run in this process. */
  get builtIn(): NodeProcess[] {
    return this.members.flatMap(({ instance }) => instance.builtIn ?? []);
  }
}
