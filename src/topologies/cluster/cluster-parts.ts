/** Makes the parts of a cluster and joins them: each gets what it needs, and knows nothing of the others. */

import type { ProcessWithPorts } from '../../backends/built-in/process-with-ports.js';
import type { ServerTime } from '../../backends/process/server-time.js';
import type { Identity } from '../../io/certificate.js';
import type { NodePorts } from '../../io/node-ports.js';
import type { TcpConnector } from '../../io/outside-connector.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { MemoryStorage } from '../../network/memory-storage.js';
import type { Network } from '../../network/network.js';
import type { RedisVersion } from '../../releases/releases.js';
import { Clients } from '../../testkit/clients/clients.js';
import { Pushes } from '../../testkit/clients/pushes.js';
import { Data } from '../../testkit/data/data.js';
import type { EventLog } from '../../testkit/events/event-log.js';
import { Events } from '../../testkit/events/events.js';
import { Faults } from '../../testkit/faults/faults.js';
import { Lifecycle, type LifeOwner } from '../../testkit/lifecycle/lifecycle.js';
import { Addresses } from '../../testkit/nodes/addresses.js';
import { Nodes } from '../../testkit/nodes/nodes.js';
import { RunningState } from '../../testkit/nodes/running-state.js';
import { type NodeOwner, TestNode } from '../../testkit/nodes/test-node.js';
import { IdleTime } from '../../testkit/time/idle-time.js';
import { Time } from '../../testkit/time/time.js';
import { TimeControl } from '../../testkit/time/time-control.js';
import { whatIsUnderWay } from '../../testkit/time/under-way.js';
import { ClusterMembers } from './cluster-members.js';
import { ClusterMoves } from './cluster-moves.js';
import { ClusterViews } from './cluster-views.js';
import { untilCalm } from './moves/calm.js';

/** What startCluster hands over to the cluster it made. */
export interface ClusterFoundation {
  readonly seed: number;
  readonly pump: RealTimePump;
  readonly network: Network;
  readonly connector: TcpConnector;
  readonly log: EventLog;
  /** Of all processes, also those to come. */
  readonly ports: readonly NodePorts[];
  /** Where pages about failures go; absent or null: where the environment says. */
  readonly reportFolder?: string | null;
  /** Null without TLS. */
  readonly identity: Identity | null;
  readonly processes: readonly ProcessWithPorts[];
  /** What differs where the nodes are processes of a real server; absent: they are in this process. */
  readonly servers?: {
    readonly time: ServerTime;
    createLife(owner: LifeOwner): Lifecycle;
    /** @throws RedisTestClusterError UNSUPPORTED or NOT_ALLOWED, with what to do instead. */
    assertPossible(call: string): void;
  };
  /** Another process on ports of its own. @param disk default: an empty one. @param version default: that of the cluster. */
  addProcess(disk?: MemoryStorage, version?: RedisVersion): Promise<ProcessWithPorts>;
}

export interface ClusterParts extends ClusterFoundation {
  readonly running: RunningState;
  readonly nodes: Nodes;
  readonly events: Events;
  readonly time: Time;
  readonly faults: Faults;
  readonly clients: Clients;
  readonly pushes: Pushes;
  readonly addresses: Addresses;
  readonly moves: ClusterMoves;
  readonly members: ClusterMembers;
  readonly views: ClusterViews;
  readonly data: Data;
  readonly life: Lifecycle;
}

export function joinParts(foundation: ClusterFoundation): ClusterParts {
  const { seed, pump, network, log, connector, ports, identity, addProcess } = foundation;
  const list: TestNode[] = [];
  const running = new RunningState((call) => foundation.servers?.assertPossible(call));
  const assertRunning = (call?: string): void => running.assertRunning(call);
  const assertUsable = (call: string): void => running.assertUsable(call);
  const nowMs = (): number => pump.clock.nowMs();

  const nodes = new Nodes(list);
  const events = new Events({ seed, log, nodes: list, nowMs });
  const { names } = events;
  const control = foundation.servers?.time ?? new TimeControl(pump);
  control.idleTime = new IdleTime(list, pump, network, log);
  const failure: Events['failure'] = (code, message) => events.failure(code, message);
  const time = new Time({
    pump,
    control,
    nodes: list,
    assertRunning,
    assertUsable,
    failure,
  });
  const waitInRealTime: Time['waitInRealTime'] = (...wait) => time.waitInRealTime(...wait);
  const waitFor: Time['waitFor'] = (...wait) => time.waitFor(...wait);
  const between = { pump, network, log, names, nodes: list, assertRunning, waitInRealTime };
  const faults = new Faults({ ...between, seed });
  const { book, links } = faults;
  const clients = new Clients({ ...between, book, node: (which) => nodes.node(which) });

  const pushes = new Pushes({ pump, nodes: list, clients: clients.faults, assertRunning });
  const addresses = new Addresses({ pump, nodes: list, assertRunning });

  const owner: NodeOwner = {
    pump,
    nodes: list,
    links,
    clients: clients.faults,
    pushes,
    assertRunning,
    seenByOthers: (node) => nodes.seenByOthers(node),
    settle: () => time.settle(),
    countersOf: (node) => clients.countersOf(node),
    recordEvent: (node, event) => log.record({ atMs: nowMs(), node: node.name, event }),
  };
  const createNode = (at: ProcessWithPorts): TestNode => {
    const node = new TestNode(owner, at.process, at.ports);
    clients.watch(node);
    at.process.toldAddresses = addresses.of;
    return node;
  };
  list.push(...foundation.processes.map(createNode));

  // Real servers tell nothing of what is under way.
  const untilReady = async (): Promise<void> =>
    foundation.servers != null
      ? undefined
      : untilCalm({
          nodes: list,
          links,
          runUntil: (condition, limit) => time.runUntil(condition, { limit }),
        });
  const moves = new ClusterMoves({
    untilCalm: untilReady,
    pump,
    nodes: list,
    links,
    clients: clients.faults,
    time,
    assertRunning,
    assertUsable,
    nodeForSlot: (slot) => nodes.nodeForSlot(slot),
  });
  const members = new ClusterMembers({
    untilCalm: untilReady,
    pump,
    members: list,
    slotMoveOwner: moves.slotMoveOwner,
    assertRunning,
    assertUsable,
    addProcess: (version) => addProcess(undefined, version),
    createNode,
    waitFor,
    failover: (replica) => moves.failover(replica),
  });
  const views = new ClusterViews({
    untilCalm: untilReady,
    pump,
    nodes: list,
    book,
    isSecure: identity !== null,
    assertRunning,
    assertUsable,
    addProcess,
    deliverDue: () => time.advance(0),
    waitFor,
  });
  const data = new Data({
    pump,
    nodes: list,
    assertUsable,
    nodeForSlot: (slot) => nodes.nodeForSlot(slot),
    deliverDue: () => time.advance(0),
  });
  const lifeOwner: LifeOwner = {
    pump,
    running,
    connector,
    network,
    ports,
    nodes: list,
    settle: () => time.settle(),
    waitUntilOk: (timeout) => time.waitFor('ok', { timeout }),
    endWaits: () => time.endWaits(),
    rememberMembers: () => members.remember(),
    restoreMembers: () => members.restore(),
    endFaults: () => book.disposeAll(),
    forgetThePast: () => {
      log.clear();
      clients.reset();
      addresses.restore();
      time.restoreFlow();
      events.beginTimeline();
    },
  };
  const life = foundation.servers?.createLife(lifeOwner) ?? new Lifecycle(lifeOwner);
  if (foundation.servers !== undefined)
    foundation.servers.time.underWay = () =>
      whatIsUnderWay(list, book.active, clients.blockedClients, network);
  return {
    ...foundation,
    running,
    nodes,
    events,
    time,
    faults,
    clients,
    pushes,
    addresses,
    moves,
    members,
    views,
    data,
    life,
  };
}
