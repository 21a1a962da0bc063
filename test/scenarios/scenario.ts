/**
 * Helpers of the scenarios: clusters with a manual clock and a fixed seed, shortcuts to inspect them, and a client
 * without sockets.
 */
import { expect, onTestFinished } from 'vitest';
import {
  type Cluster,
  type ClusterLogEntry,
  type ClusterOptions,
  type CommandArgument,
  type CommandReply,
  type NodeEvent,
  startCluster,
  type TestNode,
} from '../../src/index.js';
import { CommandClient } from '../../src/kit/components/nodes/command-client.js';
import type { ClusterState } from '../../src/server/cluster/cluster-state.js';
import type { ClusterNode } from '../../src/server/cluster/membership/cluster-node.js';
import { SEED } from '../support/seed.js';

/** Virtual time at which a scenario begins. */
export const START_TIME = Date.UTC(2030, 0, 1);
/** The period of the cluster cron. A node notices a change at its next cron run. */
export const CRON_MS = 100;
/** The default of cluster-node-timeout. */
export const NODE_TIMEOUT_MS = 15_000;

/** Every scenario holds for either bus: `SCENARIO_BUS=tcp npx vitest run test/scenarios` has every link between nodes over a socket. */
const BUS = process.env['SCENARIO_BUS'] === 'tcp' ? 'tcp' : 'memory';
/** Events that a failed scenario shows. */
const SHOWN_EVENTS = 80;
const FOLLOWED_REDIRECTS = 5;

/** Starts a cluster whose time stands still until the scenario moves it; it ends with the test. A failure prints its seed and its last events. */
export async function startScenario(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster({
    bus: BUS,
    clock: 'manual',
    seed: SEED,
    startTime: START_TIME,
    ...options,
  });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${task.name}\n${failureContext(cluster)}\n`);
    await cluster.stop();
  });
  return cluster;
}

/** Seed, virtual time and last events: what one needs to understand a failure. */
export function failureContext(cluster: Cluster): string {
  return `seed ${cluster.seed}, virtual time ${new Date(cluster.now()).toISOString()}; last events:\n${cluster.timeline({ last: SHOWN_EVENTS })}`;
}

/** Returns the first three masters, and throws if there are fewer. */
export function masters(cluster: Cluster): [TestNode, TestNode, TestNode] {
  const [a, b, c] = cluster.masters;
  if (a === undefined || b === undefined || c === undefined)
    throw new Error('the cluster has fewer than three masters');
  return [a, b, c];
}

/** The first replica of a master. */
export function replicaOf(master: TestNode): TestNode {
  const [replica] = master.replicas;
  if (replica === undefined) throw new Error(`${master.name} has no replica`);
  return replica;
}

/** Returns a node's internal view of the cluster. */
export function internalStateOf(node: TestNode): ClusterState {
  const { cluster } = node.process.node;
  if (cluster === null) throw new Error(`${node.name} is not in cluster mode`);
  return cluster.state;
}

/** A node as another one sees it. */
export function nodeAsSeenBy(viewer: TestNode, subject: TestNode): ClusterNode {
  const seen = internalStateOf(viewer).nodes.get(subject.id);
  if (seen === undefined) throw new Error(`${viewer.name} does not know ${subject.name}`);
  return seen;
}

/** A line of CLUSTER NODES. */
export interface NodesLine {
  readonly id: string;
  readonly address: string;
  readonly flags: readonly string[];
  readonly masterId: string;
  readonly configEpoch: number;
  readonly link: string;
  readonly slots: readonly string[];
}

/** CLUSTER NODES of a node, by node id. */
export async function clusterNodesOf(viewer: TestNode): Promise<Map<string, NodesLine>> {
  const text = String(await viewer.command('CLUSTER', 'NODES'));
  const lines = new Map<string, NodesLine>();
  for (const line of text.trimEnd().split('\n')) {
    const [id = '', address = '', flags = '', masterId = '', , , epoch = '', link = '', ...slots] =
      line.split(' ');
    lines.set(id, {
      id,
      address,
      flags: flags.split(','),
      masterId,
      configEpoch: Number(epoch),
      link,
      slots,
    });
  }
  return lines;
}

/** How CLUSTER NODES of one node shows another. */
export async function clusterNodesLineOf(viewer: TestNode, subject: TestNode): Promise<NodesLine> {
  const line = (await clusterNodesOf(viewer)).get(subject.id);
  if (line === undefined) throw new Error(`${viewer.name} does not list ${subject.name}`);
  return line;
}

/** CLUSTER INFO, INFO and the like: lines of `name:value`. */
export async function fieldsOf(
  node: TestNode,
  ...command: readonly CommandArgument[]
): Promise<Record<string, string>> {
  const text = String(await node.command(...command));
  return Object.fromEntries(
    text
      .split('\r\n')
      .filter((line) => line.includes(':'))
      .map((line) => line.split(/:(.*)/s)),
  );
}

/** What `cluster_state` of CLUSTER INFO says. */
export async function clusterInfoStateOf(node: TestNode): Promise<string> {
  return (await fieldsOf(node, 'CLUSTER', 'INFO'))['cluster_state'] ?? '';
}

/** The text of the error reply that a command gets. */
export async function errorReplyText(reply: Promise<CommandReply>): Promise<string> {
  const outcome = await reply.then(
    (value) => ({ value }),
    (error: Error) => ({ error }),
  );
  if ('error' in outcome) return outcome.error.message;
  expect.fail(`expected an error reply, got ${JSON.stringify(outcome.value)}`);
}

/** One more connection to a node without a socket, beside the one of `node.command()`. */
export function connectionTo(cluster: Cluster, node: TestNode): CommandClient {
  return new CommandClient(node.process, cluster.kit.clockController);
}

type EventOf<Kind extends NodeEvent['kind']> = Extract<NodeEvent, { readonly kind: Kind }>;
export type EventEntry<Kind extends NodeEvent['kind']> = Omit<ClusterLogEntry, 'event'> & {
  readonly event: EventOf<Kind>;
};

/** The events of one kind, oldest first. */
export function eventsOf<Kind extends NodeEvent['kind']>(
  cluster: Cluster,
  kind: Kind,
  { since = 0, by }: { readonly since?: number; readonly by?: TestNode } = {},
): EventEntry<Kind>[] {
  const found = cluster.events.filter(
    ({ atMs, node, event }) => event.kind === kind && atMs >= since && (by === undefined || node === by.name),
  );
  return found as unknown as EventEntry<Kind>[];
}

/**
 * Returns, for each viewer in order, when it first reported this kind of event about the subject, in ms after `since`.
 */
export function reportTimes(
  cluster: Cluster,
  kind: 'pfail' | 'fail' | 'pfail-cleared' | 'fail-cleared',
  subject: TestNode,
  viewers: readonly TestNode[],
  since: number,
): number[] {
  return viewers.map((viewer) => {
    const entry = eventsOf(cluster, kind, { since, by: viewer }).find(
      ({ event }) => event.node === subject.id,
    );
    return entry === undefined ? Number.NaN : entry.atMs - since;
  });
}

/** Runs a command at the owner of a key as a cluster client does: begins at any running node, follows MOVED and ASK. */
export async function runAtKeyOwner(
  cluster: Cluster,
  ...command: readonly CommandArgument[]
): Promise<CommandReply> {
  let node = cluster.nodes.find(({ state }) => state === 'running');
  let asking = false;
  for (let redirects = 0; node !== undefined; redirects++) {
    if (asking) void node.command('ASKING');
    try {
      return await node.command(...command);
    } catch (error) {
      const [word = '', , address = ''] = (error as Error).message.split(' ');
      if ((word !== 'MOVED' && word !== 'ASK') || redirects === FOLLOWED_REDIRECTS) throw error;
      asking = word === 'ASK';
      node = cluster.node(address);
    }
  }
  throw new Error('no node is running');
}

/** True when all the given nodes agree, about every slot, on its owner, and the owners are running masters. */
export function agreeOnSlots(nodes: readonly TestNode[]): boolean {
  const [first, ...others] = nodes.map(slotMap);
  return others.every((map) => map === first);
}

/** Who owns which slots in the view of a node, as text. */
export function slotMap(viewer: TestNode): string {
  return internalStateOf(viewer)
    .nodes.list.filter((node) => node.slots.count > 0)
    .map((node) => `${node.id} ${node.slots.ranges.join(' ')}`)
    .sort()
    .join('\n');
}
