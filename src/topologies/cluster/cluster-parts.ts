/** Makes the parts of a cluster and joins them: each gets what it needs, and knows nothing of the others. */

import type { NodePorts } from '../../backends/built-in/node-ports.js';
import type { ProcessWithPorts } from '../../backends/built-in/process-with-ports.js';
import type { ServerTime } from '../../backends/process/server-time.js';
import type { Identity } from '../../io/certificate.js';
import type { TcpConnector } from '../../io/outside-connector.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { MemoryStorage } from '../../network/memory-storage.js';
import type { Network } from '../../network/network.js';
import type { RedisVersion } from '../../releases/releases.js';
import { ClusterClients } from '../../testkit/clients/cluster-clients.js';
import { ClusterPushes } from '../../testkit/clients/cluster-pushes.js';
import { ClusterData } from '../../testkit/data/cluster-data.js';
import { ClusterEvents } from '../../testkit/events/cluster-events.js';
import type { EventLog } from '../../testkit/events/event-log.js';
import { ClusterFaults } from '../../testkit/faults/cluster-faults.js';
import { ClusterLife, type LifeOwner } from '../../testkit/lifecycle/cluster-life.js';
import { ClusterAddresses } from '../../testkit/nodes/cluster-addresses.js';
import { ClusterNodes } from '../../testkit/nodes/cluster-nodes.js';
import { RunningState } from '../../testkit/nodes/running-state.js';
import { type NodeOwner, TestNode } from '../../testkit/nodes/test-node.js';
import { ClusterTime } from '../../testkit/time/cluster-time.js';
import { IdleTime } from '../../testkit/time/idle-time.js';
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
    createLife(owner: LifeOwner): ClusterLife;
    /** @throws RedisTestClusterError UNSUPPORTED or NOT_ALLOWED, with what to do instead. */
    assertPossible(call: string): void;
  };
  /** Another process on ports of its own. @param disk default: an empty one. @param version default: that of the cluster. */
  addProcess(disk?: MemoryStorage, version?: RedisVersion): Promise<ProcessWithPorts>;
}

export interface ClusterParts extends ClusterFoundation {
  readonly running: RunningState;
  readonly nodes: ClusterNodes;
  readonly events: ClusterEvents;
  readonly time: ClusterTime;
  readonly faults: ClusterFaults;
  readonly clients: ClusterClients;
  readonly pushes: ClusterPushes;
  readonly addresses: ClusterAddresses;
  readonly moves: ClusterMoves;
  readonly members: ClusterMembers;
  readonly views: ClusterViews;
  readonly data: ClusterData;
  readonly life: ClusterLife;
}

export function joinParts(foundation: ClusterFoundation): ClusterParts {
  const { seed, pump, network, log, connector, ports, identity, addProcess } = foundation;
  const list: TestNode[] = [];
  const running = new RunningState((call) => foundation.servers?.assertPossible(call));
  const assertRunning = (call?: string): void => running.assertRunning(call);
  const assertUsable = (call: string): void => running.assertUsable(call);
  const nowMs = (): number => pump.clock.nowMs();

  const nodes = new ClusterNodes(list);
  const events = new ClusterEvents({ seed, log, nodes: list, nowMs });
  const { names } = events;
  const control = foundation.servers?.time ?? new TimeControl(pump);
  control.idleTime = new IdleTime(list, pump, network, log);
  const failure: ClusterEvents['failure'] = (code, message) => events.failure(code, message);
  const time = new ClusterTime({
    pump,
    control,
    nodes: list,
    assertRunning,
    assertUsable,
    failure,
  });
  const waitInRealTime: ClusterTime['waitInRealTime'] = (...wait) => time.waitInRealTime(...wait);
  const waitFor: ClusterTime['waitFor'] = (...wait) => time.waitFor(...wait);
  const between = { pump, network, log, names, nodes: list, assertRunning, waitInRealTime };
  const faults = new ClusterFaults({ ...between, seed });
  const { book, links } = faults;
  const clients = new ClusterClients({ ...between, book, node: (which) => nodes.node(which) });

  const pushes = new ClusterPushes({ pump, nodes: list, clients: clients.faults, assertRunning });
  const addresses = new ClusterAddresses({ pump, nodes: list, assertRunning });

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
  const data = new ClusterData({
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
  const life = foundation.servers?.createLife(lifeOwner) ?? new ClusterLife(lifeOwner);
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
