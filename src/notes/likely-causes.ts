/**
 * Adds one note to a failed test's error if a common mistake is its likely cause. A cause needs both a
 * matching failure and evidence in the nodes' state. Nothing is inspected while a test passes.
 */
import { TOPOLOGIES } from '../api/topologies.js';
import type { Kit } from '../kit/components/kit.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { LIBRARIES } from '../runtime/libraries.js';

interface Failure {
  /** The messages of the test's error and of its causes. */
  readonly error: string;
  readonly code: unknown;
  readonly isTimeout: boolean;
}

interface Cause {
  /** Matches the errors that the cause leads to, also if an application or a matcher has wrapped them. */
  readonly errors: RegExp;
  /** Whether the cause can also make a test time out. */
  readonly canHang: boolean;
  /** Returns the cause and its remedy, or undefined if the nodes show no evidence of it. */
  explain(kit: Kit, failure: Failure): string | undefined;
}

const MOVED = /(?<!Last error: \w*Error: )(?<=^|: )MOVED (\d+) \S*:(\d+)/;
/** ioredis refuses a MULTI or pipeline across masters without sending it. */
const REFUSED_BATCH = /All keys in the pipeline should belong to the same slots allocation group/;
/** node-redis 4 reports only the failure of EXEC, and later versions the MOVED before it. */
const BATCH_ERRORS = new RegExp(`${MOVED.source}|${REFUSED_BATCH.source}|EXECABORT`);
const TOO_MANY_REDIRECTIONS = 'Too many Cluster redirections';
/** After CLUSTERDOWN, ioredis tries other nodes, so its last error can be their MOVED to the same master. */
const RESTART_ERRORS = /CLUSTERDOWN|Last error: .*MOVED (\d+)/;
/** A restarted master waits for two seconds, and its cron notices their end within 100 ms. */
const RESTART_DELAY_MS = 2100;
const NODE_REDIS_ERRORS =
  /Disconnects client|Command timed out|Socket closed unexpectedly|The client is offline/;
/** The errors of a client that finds no running master. ioredis quotes one as the "Last error" of its retries. */
const NO_MASTER_ERRORS =
  /CLUSTERDOWN|Connection is closed|Command timed out|max retries per request|Last error: .*(MOVED|ECONNREFUSED)/;
const ANY_OUTAGE_ERROR = new RegExp(`${NO_MASTER_ERRORS.source}|${NODE_REDIS_ERRORS.source}`);

/** In virtual time an outage lasts as long for the client as in production, so a wait before its command would hide a real bug. */
const AS_IN_PRODUCTION = 'The test ran in virtual time, so the client would give up in production too.';

/** The first cause that has evidence gives the note. */
const CAUSES: readonly Cause[] = [
  { errors: BATCH_ERRORS, canHang: false, explain: batchAcrossMasters },
  { errors: MOVED, canHang: false, explain: unfollowedRedirect },
  { errors: ANY_OUTAGE_ERROR, canHang: true, explain: impossibleFailover },
  { errors: /Command timed out/, canHang: true, explain: pendingRetransmission },
  { errors: RESTART_ERRORS, canHang: false, explain: restartedMaster },
  { errors: NODE_REDIS_ERRORS, canHang: true, explain: waitingNodeRedis },
  { errors: ANY_OUTAGE_ERROR, canHang: false, explain: impatientClient },
];

const kitsByTest = new WeakMap<RunningTest, Set<Kit>>();

/** Includes a deployment in the search for the cause, should the test fail. Shared nodes are left out. */
export function explainFailureOf(test: RunningTest, { kit }: HandleWithKit): void {
  if (!('lifecycle' in kit)) return;
  const known = kitsByTest.get(test);
  const kits = (known ?? new Set()).add(kit as Kit);
  if (known !== undefined) return;
  kitsByTest.set(test, kits);
  test.noteOnFailure((error, causes, code) =>
    noteFor([...kits], {
      error: [error, ...causes].join('\nCaused by: '),
      code,
      isTimeout: test.outcome === 'timed out',
    }),
  );
}

function noteFor(kits: readonly Kit[], failure: Failure): string {
  // The timeout of one of our waits has its own explanation, and its events can quote any error.
  if (failure.error.includes('\nlast events (seed ')) return '';
  // The causes below concern calls during an outage. A drill's verdict quotes an error from after it.
  if (failure.code === 'NOT_RECOVERED') return '';
  for (const { errors, canHang, explain } of CAUSES) {
    if (!(failure.isTimeout ? canHang : errors.test(failure.error))) continue;
    for (const kit of kits) {
      const cause = kit.isStopped ? undefined : explain(kit, failure);
      if (cause !== undefined) return `redis-test-cluster: likely cause: ${cause}`;
    }
  }
  return '';
}

function batchAcrossMasters(kit: Kit, { error }: Failure): string | undefined {
  const isAcrossMasters = REFUSED_BATCH.test(error)
    ? TOPOLOGIES[kit.topology.kind].hasClusterMode
    : hasRedirectedClusterClient(kit, error);
  if (!isAcrossMasters) return undefined;
  return 'A MULTI or pipeline has keys on several masters, but a cluster client sends all of it to one, as on real servers. Put the keys into one slot with a hash tag, as in {ada}:order and {ada}:outbox. If they need no transaction, you can also send the commands separately, with Promise.all().';
}

/** Whether the error comes from a MOVED in a MULTI or pipeline of a cluster client whose slot map is right. */
function hasRedirectedClusterClient(kit: Kit, error: string): boolean {
  const batch = kit.clients.redirectedBatch;
  const hasMoved = MOVED.test(error);
  if (batch === null || !(hasMoved || batch.isTransaction)) return false;
  const owner = ownerOf(kit, Number(MOVED.exec(hasMoved ? error : batch.reply)?.[1]));
  // The owner redirects only through inject().
  if (owner === undefined || owner === batch.node) return false;
  // node-redis 6 retries a MULTI, and reloads its slot map before each attempt. On a real server, a MULTI
  // looks like any other pipeline.
  if (hasMoved && error.includes(TOO_MANY_REDIRECTIONS))
    return batch.isTransaction || batch.node.backendNode.builtIn === null;
  // A client that reloads its slot map and reports only EXECABORT is ioredis, which has no name before Redis 7.2.
  return !hasSlotMapChanged(kit) && (batch.isOnEveryMaster || (hasMoved && batch.hasReloadedSlotMap()));
}

function ownerOf({ members }: Kit, slot: number): TestNode | undefined {
  return members.find(({ slots }) => slots.some(([from, to]) => from <= slot && slot <= to));
}

function hasSlotMapChanged({ log }: Kit): boolean {
  return log.entries.some(({ event }) => event.kind === 'promoted' || event.kind === 'slots-moved');
}

function unfollowedRedirect(kit: Kit, { error }: Failure): string | undefined {
  const { members, clients } = kit;
  const [redirect = '', slot, port] = MOVED.exec(error) ?? [];
  const owner = ownerOf(kit, Number(slot));
  // Only a cluster client counts redirections.
  if (owner === undefined || error.includes(TOO_MANY_REDIRECTIONS)) return undefined;
  const hasRedirected = (node: TestNode): boolean =>
    clients.latestOf(node).some(({ reply }) => reply?.includes(redirect));
  // The owner redirects only through inject(). The replies to node.command() are not recorded.
  if (hasRedirected(owner) || !(owner.port === Number(port) || members.some(hasRedirected))) return undefined;
  // A cluster client can pass on a MOVED too, for example in a pipeline, if its slot map is outdated.
  if (hasSlotMapChanged(kit) && clients.counters.topologyRequests > 0) return undefined;
  // Only a built-in replica shows whether it has redirected node.command(), in its count of errors.
  const mayHaveRedirected = ({ isRunning, backendNode }: TestNode): boolean =>
    isRunning && (backendNode.builtIn?.node.stats.errors.has('MOVED') ?? true);
  const replica = owner.replicas.find(members.some(hasRedirected) ? hasRedirected : mayHaveRedirected);
  const use = replica
    ? `To read from its replica ${replica.name}, send READONLY there first. Otherwise use`
    : 'Use';
  return `${owner.name} serves slot ${slot}, and neither a client for a single server nor node.command() follows MOVED. ${use} a cluster client, such as new Cluster(cluster.seeds) or createCluster({ rootNodes: cluster.rootNodes }), or send the command to nodeForKey(key), where the key includes a client's keyPrefix. If your application has a single server, test it with useServer().`;
}

function impossibleFailover(kit: Kit): string | undefined {
  const [master] = lostMasters(kit);
  const obstacle = master && kit.topology.obstacle?.();
  return obstacle && `A master is down, and its failover cannot happen.\n${obstacle}`;
}

function pendingRetransmission({ network, time }: Kit): string | undefined {
  const inMs = network.nextClientRetransmissionMs - network.clock.nowMs();
  if (!Number.isFinite(inMs)) return undefined;
  const remedy = time.wasOutageVirtual
    ? `${AS_IN_PRODUCTION} Give it a longer timeout, or handle the error.`
    : "After heal(), await advance('2m') to skip that wait.";
  return `The outage has ended, but a client's lost data waits for TCP's next retransmission in ${inMs} ms, as on a real network. ${remedy}`;
}

function restartedMaster(kit: Kit, { error }: Failure): string | undefined {
  // The latest refusal decides, because the test may have got past an earlier one.
  const refusals = kit.members.flatMap((node) => {
    const last = kit.clients
      .latestOf(node)
      .findLast((one) => one.error === 'CLUSTERDOWN' || one.error === 'MOVED');
    return last?.reply?.includes('The cluster is down') ? [{ node, atMs: last.atMs }] : [];
  });
  const [latest] = refusals.sort((one, other) => other.atMs - one.atMs);
  if (latest?.node.role !== 'master' || lostMasters(kit).length > 0) return undefined;
  const { node, atMs } = latest;
  const [, slot] = RESTART_ERRORS.exec(error) ?? [];
  if (slot !== undefined && ownerOf(kit, Number(slot)) !== node) return undefined;
  if (!wasRestarting(kit, node, atMs)) return undefined;
  return `The master ${node.name} has just restarted, and replies CLUSTERDOWN for two seconds, as real servers do. Retry for longer than that, or handle the error. To test only what follows those seconds, await waitFor('ok') after the restart.`;
}

/** Whether a node was in the delay that follows its restart. That delay begins when it has loaded its data. */
function wasRestarting({ log }: Kit, { name, backendNode }: TestNode, atMs: number): boolean {
  const before = log.entries.filter((entry) => entry.node === name && entry.atMs <= atMs);
  const last = before.findLast(
    ({ event }) =>
      ['stopped', 'started', 'loaded'].includes(event.kind) || (event.kind === 'state-changed' && event.ok),
  );
  if (last === undefined || last.event.kind === 'state-changed') return false;
  const startMs = last.event.kind === 'stopped' ? backendNode.startedAtMs : last.atMs;
  if (startMs === undefined) return false;
  return atMs - startMs <= RESTART_DELAY_MS && before.some(({ event }) => event.kind === 'stopped');
}

function waitingNodeRedis(kit: Kit, { isTimeout }: Failure): string | undefined {
  const { members, clients, topology } = kit;
  if (!TOPOLOGIES[topology.kind].hasClusterMode) return undefined;
  const lost = members.find((node) => !node.isRunning && clients.librariesDroppedBy(node).some(isNodeRedis));
  if (lost === undefined || (isTimeout && (hasNodeRedisFollowed(kit) || isNodeRedisBlocked(kit))))
    return undefined;
  let first = '';
  if (kit.time.wasOutageVirtual) first = isTimeout ? '' : ` ${AS_IN_PRODUCTION} Handle the error.`;
  else if (lostMasters(kit).includes(lost))
    first = " Await waitFor('ok') to skip to the end of the failover.";
  return `node-redis keeps its commands for the stopped node ${lost.name}, and never sends them to another, as on real servers.${first} With node-redis 6, retry the command: the client reloads its slot map after 5 s, or sooner with the option topologyRefreshOnReconnectionAttemptStrategy: 50. With node-redis 4 or 5, create a new client.`;
}

/** Whether node-redis has sent a command to the latest promoted node since its promotion. */
function hasNodeRedisFollowed({ members, clients, log }: Kit): boolean {
  const promotion = log.entries.findLast(({ event }) => event.kind === 'promoted');
  const promoted = members.find(({ name }) => name === promotion?.node);
  if (promotion === undefined || promoted === undefined) return false;
  return clients
    .latestOf(promoted)
    .some(({ session, atMs }) => isNodeRedis(session.libName) && atMs >= promotion.atMs);
}

/** Whether node-redis waits in a command such as BLPOP on a running node, which explains a timeout by itself. */
function isNodeRedisBlocked({ members }: Kit): boolean {
  return members.some(
    ({ isRunning, backendNode }) =>
      isRunning && backendNode.node.blockedOnKeys.waiters.some(({ session }) => isNodeRedis(session.libName)),
  );
}

function impatientClient(kit: Kit, { error }: Failure): string | undefined {
  const remedy = (wait: string): string =>
    kit.time.wasOutageVirtual
      ? `${AS_IN_PRODUCTION} Give it more retries, or handle the error.`
      : `${wait} To test the outage itself, give the client more retries, and run it in virtual time.`;
  const [master] = lostMasters(kit);
  if (master !== undefined)
    return `The client gave up before the master ${master.name} was replaced. ${remedy("After a crash, await waitFor('ok'), which skips to the end of the failover.")}`;
  // The test may have awaited the command only after the failover.
  const wasReplaced =
    kit.log.entries.some(({ event }) => event.kind === 'promoted') &&
    kit.members.some(({ state, role }) => state !== 'running' && role === 'master');
  if (!wasReplaced || !error.includes(TOO_MANY_REDIRECTIONS)) return undefined;
  return `The client gave up during a failover. ${remedy("Send the command only after waitFor('ok') has resolved.")}`;
}

/** The masters that are down and wait for an automatic failover, which a standalone server does not have. */
function lostMasters({ topology }: Kit): readonly TestNode[] {
  // In a full outage, no failover is to come.
  if (!topology.dataNodes.some(({ isRunning }) => isRunning)) return [];
  const primary = TOPOLOGIES[topology.kind].hasSentinels ? topology.endpoint?.primary : undefined;
  if (primary !== undefined) return primary.state === 'running' ? [] : [primary];
  return topology.unreplacedMasters?.() ?? [];
}

function isNodeRedis(libName: string): boolean {
  return LIBRARIES['@redis/client'].libName.test(libName);
}
