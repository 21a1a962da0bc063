/** What a control server can be asked about its cluster: the methods of Cluster by their names, options beside the other parameters. */

import { invalid } from '../../base/arguments.js';
import { LIMIT_OPTIONS } from '../../base/limit.js';
import { writeReport } from '../../report/reported.js';
import { handleMethods } from './handle-methods.js';
import { acts, type CallContext, ends, forCopies, type Method, only, type Params, reads } from './method.js';
import { nodeMethods } from './node-methods.js';
import {
  ADDRESSES,
  ANY,
  CALLS,
  CLIENT_FAULT,
  CLIENTS,
  CONDITION,
  COUNT,
  DELAY,
  DURATION,
  EPOCHS,
  EVENTS,
  FAILOVER,
  FLAG,
  HITS,
  MESSAGES,
  NODE,
  NODE_OR_NODES,
  NODES,
  OR_TRUE,
  PAUSE_AT,
  PUSH,
  REAL_TIMEOUT,
  SCOPES,
  SLOT,
  TEXT,
  TIME,
  WEIGHTS,
  WHAT,
  WORDS,
} from './schemas.js';

/** The names for how long a wait may take. */
const LIMITS = Object.keys(LIMIT_OPTIONS);

const clusterMethods: Readonly<Record<string, Method>> = {
  state: forCopies(reads('Nothing but the news that come with every answer.', {}, () => null)),
  now: reads('The virtual time, Unix milliseconds.', {}, ({ cluster }) => cluster.now()),
  nodes: reads('All nodes, running or not: addresses, roles, slots.', {}, ({ cluster }) =>
    cluster.nodes.map((node) => ({ ...node.toJSON(), host: node.host, port: node.port, uri: node.uri })),
  ),
  nodeForKey: reads('The node that serves the slot of a key.', { key: TEXT }, ({ cluster }, { key }) =>
    cluster.nodeForKey(key),
  ),
  nodeForSlot: reads('The node that serves a hash slot.', { slot: SLOT }, ({ cluster }, { slot }) =>
    cluster.nodeForSlot(slot),
  ),
  advance: acts(
    'Moves virtual time forward; every timer on the way fires in order.',
    { duration: DURATION, 'skipIdle?': FLAG },
    ({ cluster }, params) => {
      const { duration, ...options } = only('advance()', params, ['duration', 'skipIdle']);
      return cluster.advance(duration, options);
    },
  ),
  advanceTo: acts(
    'Moves virtual time forward to a moment.',
    { time: TIME, 'skipIdle?': FLAG },
    ({ cluster }, params) => {
      const { time, ...options } = only('advanceTo()', params, ['time', 'skipIdle']);
      return cluster.advanceTo(time, options);
    },
  ),
  next: acts(
    'Moves to the next moment at which something is due on a node or a link. Gives the virtual time that it took, ms.',
    {},
    ({ cluster }) => cluster.next(),
  ),
  pause: acts('Stops the flow of time: from now on it moves only by advance.', {}, ({ cluster }) =>
    cluster.pause(),
  ),
  resume: acts('Lets time flow with real time from where it stands.', {}, ({ cluster }) => cluster.resume()),
  problem: reads(
    'What keeps a condition from holding, in words; null when it holds.',
    { condition: WORDS('', 'ok', 'converged', 'in-sync') },
    ({ cluster }, { condition }) => cluster.problem(condition),
  ),
  waitFor: acts(
    'Fast-forwards until a condition holds. Gives the virtual time that it took, ms; fails with TIMEOUT and the last events.',
    { condition: CONDITION, 'timeout?': DURATION, 'what?': WHAT },
    ({ cluster }, params) => {
      const { condition, ...options } = only('waitFor()', params, ['condition', ...LIMITS, 'what']);
      return cluster.waitFor(condition, options);
    },
  ),
  runUntil: acts(
    'Fast-forwards until a condition holds, or for as long as `timeout` says. Gives whether it held.',
    { condition: CONDITION, 'timeout?': DURATION, 'limit?': DURATION },
    ({ cluster }, params) => {
      const { condition, ...options } = only('runUntil()', params, ['condition', ...LIMITS]);
      const wanted = condition;
      if (typeof wanted === 'object') return cluster.runUntil(wanted, options);
      return cluster.runUntil(() => cluster.problem(wanted) === null, options);
    },
  ),
  step: forCopies(
    acts('Goes on to the next instant, or to the next news.', { 'until?': TEXT, 'limit?': DURATION }, step),
  ),
  whenNews: forCopies(
    reads(
      'Waits in real time for news.',
      { 'timeoutMs?': REAL_TIMEOUT, 'what?': WHAT },
      ({ cluster, hasNews }, params) => {
        const { traffic } = cluster.parts.pump;
        const isNew = (): boolean => hasNews() || cluster.parts.pump.traffic !== traffic;
        return cluster.when(isNew, only('whenNews()', params, ['timeoutMs', 'what']));
      },
    ),
  ),
  whenCommand: reads(
    'Answers when clients have sent a command that often from now on, with what they sent. Waits in real time.',
    {
      ...CALLS,
      command: TEXT,
      'node?': NODE,
      'times?': COUNT,
      'timeout?': DURATION,
      'timeoutMs?': REAL_TIMEOUT,
    },
    ({ cluster }, { command, ...options }) => cluster.whenCommand(command, options),
  ),
  whenBlocked: reads(
    'Answers when a client waits for that key (or for any) in a blocking command, with all who do. Waits in real time.',
    { 'key?': TEXT, 'node?': NODE, 'timeout?': DURATION, 'timeoutMs?': REAL_TIMEOUT },
    ({ cluster }, params) => {
      const { key, ...options } = only('whenBlocked()', params, ['key', 'node', ...LIMITS]);
      return cluster.whenBlocked(key, options);
    },
  ),
  blockedClients: reads(
    'The clients that wait for keys in blocking commands now.',
    {},
    ({ cluster }) => cluster.blockedClients,
  ),
  faults: reads('The faults that are in force, whoever made them.', {}, ({ cluster }) =>
    cluster.faults.map(({ description, hits }) => ({ description, hits })),
  ),
  heal: acts('Ends every fault: cuts heal, what was held goes on.', {}, ({ cluster }) => cluster.heal()),
  partition: acts(
    'Cuts a group of nodes off from others, or from all others.',
    { group: NODES, 'others?': NODES, 'scope?': SCOPES, 'oneWay?': FLAG },
    ({ cluster }, { group, others, ...options }) => cluster.partition(group, others, options),
  ),
  isolate: acts(
    'Cuts one node off from all others.',
    { node: NODE, 'scope?': SCOPES, 'oneWay?': FLAG },
    ({ cluster }, { node, ...options }) => cluster.isolate(node, options),
  ),
  delayMessages: acts(
    'Delays messages between nodes, by virtual time.',
    { by: DELAY, ...MESSAGES, ...HITS },
    ({ cluster }, { by, ...filter }) => cluster.delayMessages(by, filter),
  ),
  dropMessages: acts('Loses messages of the bus.', { ...MESSAGES, ...HITS }, ({ cluster }, filter) =>
    cluster.dropMessages(filter),
  ),
  holdMessages: acts(
    'Holds messages on their way until the fault is disposed of; `held` shows them.',
    { ...MESSAGES, ...HITS },
    ({ cluster }, filter) => cluster.holdMessages(filter),
  ),
  inFlight: reads(
    'Messages between nodes that were sent and have not arrived, each with a number by which it can be delivered or dropped.',
    MESSAGES,
    ({ cluster, handles }, filter) => handles.encodeMessages(cluster.inFlight(filter)),
  ),
  inject: acts(
    'Injects a fault into what clients do.',
    { fault: CLIENT_FAULT, ...CALLS, ...HITS },
    ({ cluster }, { fault, ...filter }) => cluster.inject(fault, filter),
  ),
  push: acts(
    'Pushes a message to clients that speak RESP3, without being asked. Gives how many connections get it.',
    { message: PUSH, ...CLIENTS },
    ({ cluster }, { message, ...filter }) => cluster.push(message, filter),
  ),
  offerMaintenanceNotices: acts(
    'Answers CLIENT MAINT_NOTIFICATIONS with OK until it is disposed of.',
    {},
    ({ cluster }) => cluster.offerMaintenanceNotices(),
  ),
  resetConnections: acts(
    'Resets open connections of clients at once, idle ones too. Gives how many.',
    CLIENTS,
    ({ cluster }, filter) => cluster.resetConnections(filter),
  ),
  migrateSlot: acts(
    'Moves a hash slot to another master as redis-cli does. Give `slot` or `key`.',
    { 'slot?': SLOT, 'key?': TEXT, to: NODE, 'pauseAt?': PAUSE_AT, 'batch?': COUNT },
    ({ cluster }, params) => cluster.migrateSlot(params as never),
  ),
  failover: acts(
    'Fails a shard over: its master, or the replica that shall take its place. Gives who was promoted and demoted, and the virtual time that it took, ms.',
    { target: NODE, ...FAILOVER },
    ({ cluster }, { target, ...options }) => cluster.failover(target, options),
  ),
  addNode: acts(
    'Starts one more node and lets it join: a master without slots, or a replica.',
    { 'replicaOf?': NODE },
    ({ cluster }, params) => cluster.addNode(params),
  ),
  removeNode: acts(
    'Takes a node out of the cluster, its slots to the other masters.',
    { node: NODE },
    ({ cluster }, { node }) => cluster.removeNode(node),
  ),
  reshard: acts(
    'Moves slots with their keys to a master. Gives how many moved.',
    { 'from?': NODE_OR_NODES, to: NODE, slots: COUNT },
    ({ cluster }, params) => cluster.reshard(params as never),
  ),
  rebalance: acts(
    'Shares the slots out by weight. Gives how many moved.',
    { 'weights?': WEIGHTS, 'threshold?': { type: 'number', minimum: 0 } },
    ({ cluster }, params) => cluster.rebalance(params),
  ),
  changeAddress: acts(
    'Starts a node anew on other ports, with its data.',
    { node: NODE },
    ({ cluster }, { node }) => cluster.changeAddress(node),
  ),
  rollingReplace: acts(
    'Replaces every node by a new one in turn. Gives who replaced whom.',
    {},
    ({ cluster }, params) => cluster.rollingReplace(params),
  ),
  announce: acts(
    'Changes how nodes are announced.',
    {
      nodes: NODE_OR_NODES,
      'ip?': TEXT,
      'port?': COUNT,
      'busPort?': COUNT,
      'hostname?': TEXT,
      'preferredEndpointType?': WORDS('', 'ip', 'hostname', 'unknown-endpoint'),
    },
    ({ cluster }, { nodes, ...how }) => cluster.announce(nodes, how),
  ),
  mapAddresses: acts(
    'Tells clients other addresses than those of the nodes; left out: no more. Gives where each of them leads to.',
    { 'addresses?': ADDRESSES },
    ({ cluster }, params) => {
      const { addresses = null } = only('mapAddresses()', params, ['addresses']);
      return cluster.mapAddresses(addresses);
    },
  ),
  natMap: reads('Where the addresses lead that only clients are told.', {}, ({ cluster }) => cluster.natMap),
  staleView: acts(
    'Keeps the view that a node has of the cluster as it is.',
    { node: NODE },
    ({ cluster }, { node }) => cluster.staleView(node),
  ),
  disputeSlot: acts(
    'Two masters claim one slot, and neither hears of the other.',
    { slot: SLOT, claimants: NODES, 'epochs?': EPOCHS },
    ({ cluster }, { slot, claimants, ...options }) => cluster.disputeSlot(slot, claimants, options),
  ),
  flush: acts('Deletes all data.', {}, ({ cluster }) => cluster.flush()),
  snapshot: reads('All data, as JSON that restore takes.', {}, ({ cluster }) => cluster.snapshot()),
  restore: acts(
    'Puts the data of a snapshot in place of those that are there.',
    { saved: ANY },
    ({ cluster }, { saved }) => cluster.restore(saved),
  ),
  reset: acts('Makes the cluster as it was when it was started.', {}, ({ cluster }) => cluster.reset()),
  eventsWith: reads(
    'What happened, oldest first: failure detection, elections, roles, slots, replication, faults.',
    EVENTS,
    ({ cluster }, filter) => cluster.eventsWith(filter),
  ),
  timeline: reads('What happened as text, a line each with virtual times.', EVENTS, ({ cluster }, filter) =>
    cluster.timeline(filter),
  ),
  record: acts(
    'Records into the timeline what clients send, and the messages between nodes, until it is disposed of.',
    { 'commands?': OR_TRUE(CALLS), 'messages?': OR_TRUE(MESSAGES) },
    ({ cluster }, params) => cluster.record(only('record()', params, ['commands', 'messages'])),
  ),
  writeReport: ends(
    'Writes one HTML file that shows the cluster as it is now, where REDIS_TEST_CLUSTER_REPORT or the option report names a folder; gives its name.',
    { failure: TEXT },
    ({ cluster }, { failure }) => writeReport(cluster, failure),
  ),
  lostWrites: reads(
    'The acknowledged writes that are gone although nobody overwrote or deleted them, and why.',
    {},
    ({ cluster }) => cluster.lostWrites(),
  ),
  counters: reads(
    'What clients did, counted: on one node, or on all.',
    {
      count: WORDS('', 'commands', 'byCommand', 'topologyRequests', 'connections', 'redirects'),
      'name?': TEXT,
      'node?': NODE,
    },
    ({ cluster }, params) => {
      const { node, count, name } = only('counters', params, ['node', 'count', 'name']);
      const counters = node === undefined ? cluster.counters : cluster.parts.clients.countersOf(node);
      if (count === 'commands') return counters.commands(name);
      if (count === 'byCommand') return counters.byCommand;
      if (count === 'topologyRequests') return counters.topologyRequests;
      if (count === 'connections') return counters.connections;
      if (count === 'redirects') return counters.redirects;
      return invalid(
        'counters',
        `count must be 'commands', 'byCommand', 'topologyRequests', 'connections' or 'redirects'`,
      );
    },
  ),
};

export const METHODS: ReadonlyMap<string, Method> = new Map(
  Object.entries({ ...clusterMethods, ...nodeMethods, ...handleMethods }),
);

/**
 * Goes on to the next instant; or, with `until: 'news'`, to the next one that the caller could notice: the nodes are not
 * what it was last told, or something went over a client's connection.
 * @returns the virtual time that it took, ms.
 */
async function step({ cluster, hasNews }: CallContext, params: Params): Promise<number> {
  const { until, limit } = only('step()', params, ['until', 'limit']);
  const startMs = cluster.now();
  const { traffic } = cluster.parts.pump;
  let isFirst = true;
  await cluster.runUntil(
    () => {
      if (isFirst) {
        isFirst = false;
        return false;
      }
      return until !== 'news' || hasNews() || cluster.parts.pump.traffic !== traffic;
    },
    { limit },
  );
  return cluster.now() - startMs;
}
