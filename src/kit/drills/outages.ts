/** What each drill does to the nodes. */

import { SLOT_COUNT } from '../../../fixtures/key-slot.js';
import type { DrillName } from '../../api/drill-names.js';
import type { Kit } from '../testkit/kit.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import { moveSlots, slotListOf } from '../topologies/cluster/moves/resharding.js';
import type { Deployment } from '../topologies/deployment.js';
import type { Server } from '../topologies/standalone/server.js';

const FREEZE_MS = 8000;
const DOWNTIME_MS = 10_000;
/** How long a managed service takes to replace a server's primary. */
const PROMOTION_MS = 15_000;
/** How long a drained shard goes on redirecting clients. */
const DRAINED_MS = 10_000;

export interface OutageContext {
  readonly handle: Deployment;
  readonly kit: Kit;
  readonly node: TestNode;
  /** The slots that the calls have used so far. */
  readonly usedSlots: ReadonlySet<number>;
  sleep(durationMs: number): Promise<void>;
}

export interface Outage {
  /** What has happened to the node, as the end of a sentence that begins with it. */
  readonly description: string;
  /** A planned failover needs a replica. The loss of a master also needs enough voters without it. */
  readonly replacesMaster?: 'planned' | 'lost';
  /**
   * The outage begins while the drill holds back a reply. A frozen node must not send that reply, so for it
   * the drill holds back the command instead.
   */
  readonly holds?: 'command';
  /** Causes the outage. What was held back is released as soon as this returns its promise. */
  cause(target: OutageContext): unknown;
}

export const OUTAGES: Readonly<Record<DrillName, Outage>> = {
  disconnect: {
    description: 'reset the connections of its clients',
    cause: ({ node }) => node.resetConnections(),
  },
  'short-freeze': { description: 'was frozen for 8 s', holds: 'command', cause: freezeBriefly },
  'restart-all': { description: 'and all other data nodes were down for 10 s', cause: restartAll },
  failover: { description: 'had a planned failover', replacesMaster: 'planned', cause: failOver },
  crash: lossOf('was killed', (node) => node.kill()),
  freeze: { ...lossOf('was frozen', (node) => node.pause()), holds: 'command' },
  'host-loss': lossOf('lost all its packets', (node) => node.blackhole()),
  'scale-out': { description: 'gave slots to a new shard', cause: scaleOut },
  'scale-in': { description: 'was drained and removed with its shard', cause: scaleIn },
  'replace-all': {
    description: 'and all other nodes were replaced',
    cause: ({ handle }) => (handle as Cluster).rollingReplace(),
  },
};

export function masterOf(node: TestNode): TestNode {
  return node.master ?? node;
}

async function freezeBriefly({ node, sleep }: OutageContext): Promise<void> {
  node.pause();
  await sleep(FREEZE_MS);
  node.resume();
}

async function restartAll({ kit, sleep }: OutageContext): Promise<void> {
  const nodes = kit.topology.dataNodes.filter(({ state, isDark }) => state === 'running' && !isDark);
  await Promise.all(nodes.map((node) => node.kill()));
  await sleep(DOWNTIME_MS);
  await Promise.all(nodes.map((node) => node.restart({ data: 'kept' })));
}

function failOver({ handle, kit, node }: OutageContext): Promise<unknown> {
  return kit.topology.endpoint === null
    ? (handle as Cluster).failover(masterOf(node))
    : (handle as Server).failover();
}

/** An outage from which the node does not return. */
function lossOf(description: string, lose: (node: TestNode) => unknown): Outage {
  const cause = async ({ handle, kit: { topology }, node, sleep }: OutageContext): Promise<void> => {
    const needsPromotion = topology.failureDetection === undefined && node === topology.endpoint?.primary;
    await lose(node);
    if (!needsPromotion) return;
    await sleep(PROMOTION_MS);
    await (handle as Server).failover({ mode: 'force' });
  };
  return { description, replacesMaster: 'lost', cause };
}

/** Adds a shard like the node's. It gets the slots that the calls have used, and others up to an equal share. */
async function scaleOut({ handle, kit, node, usedSlots }: OutageContext): Promise<void> {
  const cluster = handle as Cluster;
  const replicas = masterOf(node).replicas.length;
  const share = Math.floor(SLOT_COUNT / (servingMasters(kit).length + 1));
  const to = await cluster.addNode({ functions: true });
  for (let added = 0; added < replicas; added++) await cluster.addNode({ replicaOf: to });
  const moves = servingMasters(kit).flatMap((from) =>
    slotListOf(from).flatMap((slot) => (usedSlots.has(slot) ? { slot, from, to } : [])),
  );
  await moveSlots(kit, moves);
  if (moves.length < share) await cluster.reshard({ to, slots: share - moves.length });
}

async function scaleIn({ handle, node, sleep }: OutageContext): Promise<void> {
  const cluster = handle as Cluster;
  const master = masterOf(node);
  const shard = [...master.replicas, master];
  await cluster.rebalance({ weights: new Map([[master, 0]]) });
  await sleep(DRAINED_MS);
  for (const leaving of shard) await cluster.removeNode(leaving);
}

/** The masters of a cluster that have slots, and have not been replaced. */
export function servingMasters({ nodes }: Kit): TestNode[] {
  return nodes.masters.filter((master) => master.slots.length > 0 && !nodes.isReplaced(master));
}
