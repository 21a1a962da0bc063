/**
 * Creates and connects the components of a deployment: time, faults, clients, hostnames and so on. Each sees
 * the DeploymentState, and only the other components that its type names.
 */

import { PendingCalls } from '../../api/calls/pending-calls.js';
import type { CallRequirements } from '../../api/check-calls.js';
import { NodeDirectory } from '../../api/node-directory.js';
import { assertBackendSupports } from '../../api/refusals.js';
import { startRealTimer } from '../../runtime/natives.js';
import { assertOpenSocketsCanWork } from '../../server/io/fake-timers.js';
import type { NodeProcess } from '../../server/virtual-network/node-process.js';
import type { BackendNode } from '../backends/backend.js';
import { DnsTable } from '../routing-rules/name-table.js';
import type { RoutingRule } from '../routing-rules/rule.js';
import { DeploymentClients } from './clients/clients.js';
import { PushSender } from './clients/pushes.js';
import { DeploymentState, type StartContext } from './deployment-state.js';
import { EventQueries } from './events/events.js';
import { ActiveFaults } from './faults/active-faults.js';
import { LinkFaults } from './faults/link-faults.js';
import { Lifecycle } from './lifecycle/lifecycle.js';
import { describeBlockedClients } from './lifecycle/waiting-report.js';
import { Hostnames } from './names/hostnames.js';
import { MappedAddresses } from './nodes/mapped-addresses.js';
import { TestNode } from './nodes/test-node.js';
import { activityInProgress } from './time/in-progress.js';
import { reseedForStart, reseedForTest } from './time/seeded-run.js';
import { DeploymentTime } from './time/time.js';
import type { Topology } from './topology.js';

export class Kit<Formed extends Topology = Topology> extends DeploymentState {
  readonly calls: PendingCalls = new PendingCalls(startRealTimer, () =>
    [...describeBlockedClients([this]), ...this.time.clockSkewWarnings.hold.notes].join('\n'),
  );
  readonly events: EventQueries = new EventQueries(this);
  readonly time: DeploymentTime = new DeploymentTime(this, () => activityInProgress(this));
  readonly faults: ActiveFaults = new ActiveFaults(this);
  readonly links: LinkFaults = new LinkFaults(this);
  readonly clients: DeploymentClients = new DeploymentClients(this);
  readonly pushes: PushSender = new PushSender(this);
  readonly addresses: MappedAddresses = new MappedAddresses(this);
  readonly dnsTable: DnsTable = new DnsTable();
  /**
   * The rules that route clients' connections to this deployment, in the order in which the router tries
   * them.
   */
  readonly rules: RoutingRule[] = [this.dnsTable];
  readonly hostnames: Hostnames = new Hostnames(this);
  readonly lifecycle: Lifecycle = new Lifecycle(this);
  readonly topology: Formed;
  readonly nodes: NodeDirectory<TestNode>;
  #eventsBeforeRun = -1;

  constructor(startContext: StartContext, createTopology: (kit: Kit) => Formed) {
    super(startContext);
    this.topology = createTopology(this);
    this.nodes = new NodeDirectory(this.topology.dataNodes, this.topology, this.members, this.noun);
  }

  /** Throws if the deployment is stopped or cannot serve a call. It runs before every public call. */
  admit(call: string, demands: CallRequirements): void {
    if (demands.worksStopped) return;
    this.assertRunning();
    assertBackendSupports(call, this.backend, demands);
    if (demands.isAsync) assertOpenSocketsCanWork(call);
  }

  /** Adds a backend's instance to the deployment as a node, without starting it. */
  addNode(backendNode: BackendNode, zone: string | null = null, Handle = TestNode): TestNode {
    const node = new Handle(this, backendNode, zone);
    this.clients.watch(node);
    backendNode.advertisedAddresses = this.addresses.of;
    this.members.push(node);
    this.hostnames.onBackendNode(node);
    this.links.onBackendNode(node);
    this.lifecycle.removedNodePorts.onAdded(node);
    return node;
  }

  /** Starts the nodes at the same instant of virtual time. */
  startNodes(nodes: readonly TestNode[] = this.members): void {
    this.clockController.input(() => {
      reseedForStart(this.clockController, this.builtIn);
      for (const { backendNode } of nodes) backendNode.start();
    });
  }

  /** Clears the event log and counters, and restores the clock, as the last step of reset(). */
  clearHistory(rewinds: boolean): void {
    this.log.clear();
    this.clients.reset();
    this.pushes.reset();
    this.time.restoreFlow();
    if (rewinds) this.time.rewind();
    this.time.deadlines.wasDateRead = false;
    this.beginRun();
  }

  /**
   * Starts the timeline and reseeds the random generators, so that the next test depends only on the seed.
   */
  beginRun(): void {
    this.faults.random.restart(0);
    reseedForTest(this.clockController, this.builtIn);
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
      reseedForTest(this.clockController, this.builtIn);
  }

  /** The built-in nodes, which are those that run in this process. */
  get builtIn(): NodeProcess[] {
    return this.members.flatMap(({ backendNode }) => backendNode.builtIn ?? []);
  }
}
