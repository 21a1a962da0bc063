/** What an operator and a client see on every running node, without the parts that are random on a real cluster too. */
import { inRedis, since } from '../../../src/server/releases/since.js';
import type { Reply } from '../comparison/connection.js';
import { WATCHED_SLOTS, type WatchedSlot } from './data.js';
import type { Side } from './side.js';

/** Facts by name, such as `n3 NODES n0`. */
export type View = Map<string, string>;

/** CLUSTER NODES, INFO, SLOTS and SHARDS, ROLE and the failure reports. */
export async function topologyOf(side: Side): Promise<View> {
  const view: View = new Map();
  const commands = ['CLUSTER NODES', 'CLUSTER INFO', 'CLUSTER SLOTS', 'CLUSTER SHARDS', 'ROLE'];
  const { running } = side;
  const replies = await Promise.all(running.map((node) => side.pipeline(node, commands)));
  for (const [index, [nodes, info, slots, shards, role]] of replies.entries()) {
    const facts = [
      ...nodesFacts(side, String(nodes)),
      ...infoFacts(String(info)),
      ...slotsFacts(side, listOf(slots)),
      ...(hasRandomShards(side, running[index] ?? 0) ? [] : shardsFacts(side, listOf(shards))),
      roleFact(side, listOf(role)),
      ...(await reportFacts(side, running[index] ?? 0, String(nodes))),
    ];
    for (const [name, value] of facts) {
      const key = `n${running[index]} ${name}`;
      view.set(key, view.has(key) ? [view.get(key), value].sort().join(' | ') : value);
    }
  }
  return view;
}

/** The replies to the probes. Sending them again changes nothing. */
export async function repliesOf(side: Side): Promise<View> {
  const view: View = new Map();
  const commands = PROBES.flat();
  const { running } = side;
  const replies = await Promise.all(running.map((node) => side.pipeline(node, commands)));
  for (const [index, all] of replies.entries()) {
    for (const probe of PROBES) {
      const own = all.splice(0, probe.length).map((reply, at) => comparable(probe[at] ?? '', reply));
      view.set(`n${running[index]} ${probe.join('; ')}`, side.withNames(JSON.stringify(own)));
    }
  }
  return view;
}

export function differencesOf(builtIn: View, real: View): string[] {
  return [...new Set([...builtIn.keys(), ...real.keys()])]
    .filter((name) => builtIn.get(name) !== real.get(name))
    .map((name) => `${name}\n    built-in: ${builtIn.get(name)}\n    real:     ${real.get(name)}`);
}

export function isAboutFailureReports(difference: string): boolean {
  return /^n\d COUNT-FAILURE-REPORTS /.test(difference);
}

function slotProbes({ slot, keys: [first, second], missingKey, channel }: WatchedSlot): string[][] {
  const requests = [
    [`GET ${first}`],
    [`GET ${missingKey}`],
    [`MGET ${first} ${second}`],
    [`SET ${second} value XX`],
    ['MULTI', `GET ${first}`, `GET ${second}`, 'EXEC'],
    ['MULTI', `SET ${second} value XX`, 'EXEC'],
    [`EVAL_RO "return redis.call('GET', KEYS[1])" 1 ${first}`],
    [`SPUBLISH ${channel} hello`],
    ['MULTI', `SPUBLISH ${channel} hello`, 'EXEC'],
    ['MULTI', `SPUBLISH ${channel} hello`, `GET ${first}`, 'EXEC'],
    ['MULTI', `GET ${first}`, `SPUBLISH ${channel} hello`, 'EXEC'],
  ];
  return [
    [`CLUSTER COUNTKEYSINSLOT ${slot}`],
    [`CLUSTER GETKEYSINSLOT ${slot} 10`],
    ...requests,
    ...requests.map((request) => ['ASKING', ...request]),
    ...requests.map((request) => ['READONLY', ...request, 'READWRITE']),
    ['READONLY', 'ASKING', `GET ${first}`, 'READWRITE'],
  ];
}

const PROBES: readonly (readonly string[])[] = [
  ['KEYS *'],
  ['SCAN 0 COUNT 100000'],
  ['DBSIZE'],
  ['RANDOMKEY'],
  ['PUBSUB SHARDCHANNELS'],
  [`MGET ${WATCHED_SLOTS.map(({ keys }) => keys[0]).join(' ')}`],
  ...WATCHED_SLOTS.flatMap(slotProbes),
];

/** Keys and channels come in the order of a hash table. */
function comparable(command: string, reply: Reply): Reply {
  if (command === 'RANDOMKEY') return typeof reply === 'string' && reply.startsWith('{') ? 'a key' : reply;
  if (!Array.isArray(reply)) return reply;
  if (command.startsWith('SCAN')) return [reply[0] ?? null, listOf(reply[1]).sort()];
  return /^(KEYS|PUBSUB|CLUSTER GETKEYSINSLOT)/.test(command) ? reply.sort() : reply;
}

type Fact = readonly [name: string, value: string];

/**
 * The facts of CLUSTER NODES, without the ping and pong times. The link to a stopped node comes and goes with each
 * attempt to connect.
 */
function nodesFacts(side: Side, text: string): Fact[] {
  return side
    .withNames(text)
    .trim()
    .split('\n')
    .map((line) => {
      const [name = '', address, flags, master, , , epoch, link, ...slots] = line.split(' ');
      const isRunning = side.running.some((node) => name === `n${node}`);
      return [`NODES ${name}`, [address, flags, master, epoch, isRunning ? link : '-', ...slots].join(' ')];
    });
}

/**
 * The failure reports, only for failed masters that kept their slot ranges: gossip mentions other failed nodes by
 * chance.
 */
async function reportFacts(side: Side, node: number, nodes: string): Promise<Fact[]> {
  const ids = nodes
    .split('\n')
    .flatMap((line) => /^(\w+) \S+ master,fail(?: \S+){5} \d+-/.exec(line)?.[1] ?? []);
  if (ids.length === 0) return [];
  const counts = await side.pipeline(
    node,
    ids.map((id) => `CLUSTER COUNT-FAILURE-REPORTS ${id}`),
  );
  return ids.map((id, at) => [`COUNT-FAILURE-REPORTS ${side.nameOf(id)}`, String(counts[at])]);
}

/** The facts of CLUSTER INFO, without the message counters. */
function infoFacts(text: string): Fact[] {
  return [...text.matchAll(/^(?!cluster_stats_)(\w+):(.*)\r$/gm)].map(([, name, value = '']) => [
    `INFO ${name}`,
    value,
  ]);
}

/** Replicas are listed in the order in which a node heard of them. */
function slotsFacts(side: Side, ranges: Reply[]): Fact[] {
  return ranges.map((range) => {
    const [first, last, ...nodes] = listOf(range);
    const [master, ...replicas] = nodes.map((node) => {
      const [ip, port, id, ...rest] = listOf(node);
      return `${side.nameOf(String(id))} ${ip}:${side.portNameOf(String(port))} ${JSON.stringify(rest)}`;
    });
    return [`SLOTS ${first}-${last}`, [master, ...replicas.sort()].join(', ')];
  });
}

/** Depending on the order of the lines in nodes.conf, Redis 7.4 and later give a replica that is away a shard of its own. */
function hasRandomShards(side: Side, node: number): boolean {
  return since({ redis: '7.4.0' })(side.version) && side.restartedWithoutPeer.has(node);
}

/** Shards and their members come in no fixed order, and Redis lists the slots of whichever master is first. */
function shardsFacts(side: Side, shards: Reply[]): Fact[] {
  return shards.map((shard) => {
    const fields = fieldsOf(shard);
    const members = listOf(fields.get('nodes')).map((member) => {
      const own = fieldsOf(member);
      own.set('id', side.nameOf(String(own.get('id'))));
      if (own.has('port')) own.set('port', side.portNameOf(String(own.get('port'))));

      own.delete('replication-offset');
      return [...own].map(([name, value]) => (name === 'id' ? value : `${name}=${value}`)).join(' ');
    });
    members.sort();
    const name = `SHARDS ${members.map((member) => member.split(' ')[0]).join()}`;
    const masters = members.filter(
      (member) => /role=master/.test(member) && (side.version === '7.2' || !/health=fail/.test(member)),
    );
    const slots = inRedis(side.version) && masters.length > 1 ? 'any' : fields.get('slots');
    return [name, `${[...fields.keys()]} [${slots}] ${members.join(', ')}`];
  });
}

/** A replica without a link alternates between `connect` and `connecting`. */
function roleFact(side: Side, [role, ...rest]: Reply[]): Fact {
  if (role === 'slave')
    return ['ROLE', `slave of ${side.portNameOf(String(rest[1]))} ${rest[2] === 'connected'}`];
  const replicas = listOf(rest[1]).map((replica) => side.portNameOf(String(listOf(replica)[1])));
  return ['ROLE', `${role} of ${replicas.sort()}`];
}

function fieldsOf(reply: Reply): Map<string, Reply> {
  const list = listOf(reply);
  const fields = new Map<string, Reply>();
  for (let at = 0; at < list.length; at += 2) fields.set(String(list[at]), list[at + 1] ?? null);
  return fields;
}

function listOf(reply: Reply | undefined): Reply[] {
  return Array.isArray(reply) ? reply : [];
}
