/** Commands that concern all data but reach one master. On a cluster they are fine once every master has received them. */

import type { ClusterHazard } from '../../../api/types/hazards.js';
import { slotOfPattern } from '../../../server/keyspace/pattern-slot.js';
import { KnownShards } from '../../../server/modules/timeseries/known-shards.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { TestNode } from '../nodes/test-node.js';
import { exampleKeyText, MAX_EXAMPLES } from './hazard-tally.js';

const READS = 'It sees the keys of one master only. Send it to every master and merge the replies.';
const WRITES = 'It affects one master only. Send it to every master.';
/**
 * A server whose commands are checked for cluster hazards. It is a TestNode, or a built-in server that the
 * `run` command has started in place of a redis-server process or a container.
 */
export interface WatchedNode extends Pick<TestNode, 'process' | 'master' | 'slots'> {
  readonly backendNode: Pick<TestNode['backendNode'], 'node' | 'isRunning'>;
}

const EVENTS = 'A node publishes keyspace notifications for its own keys only. Subscribe on every master.';
const SUBSCRIBERS = 'It sees the subscribers of one node only. Send it to every node and merge the replies.';
const SERIES =
  'It silently sees the series of one shard only. Send timeseries.REFRESHCLUSTER to every master, and again after each restart, failover or new shard.';

const REMEDIES: Readonly<Record<string, string>> = {
  KEYS: READS,
  SCAN: READS,
  DBSIZE: READS,
  RANDOMKEY: READS,
  FLUSHDB: WRITES,
  FLUSHALL: WRITES,
  'SCRIPT LOAD': 'Other masters answer NOSCRIPT. Load it on every master, or fall back to EVAL.',
  'SCRIPT FLUSH': WRITES,
  'FUNCTION LOAD': WRITES,
  'FUNCTION DELETE': WRITES,
  'FUNCTION FLUSH': WRITES,
  'FUNCTION RESTORE': WRITES,
  'TS.MGET': SERIES,
  'TS.MRANGE': SERIES,
  'TS.MREVRANGE': SERIES,
  'TS.QUERYINDEX': SERIES,
  SUBSCRIBE: EVENTS,
  PSUBSCRIBE: EVENTS,
  'PUBSUB CHANNELS': SUBSCRIBERS,
  'PUBSUB NUMSUB': SUBSCRIBERS,
  'PUBSUB NUMPAT': SUBSCRIBERS,
  'PUBSUB SHARDCHANNELS': SUBSCRIBERS,
  'PUBSUB SHARDNUMSUB': 'It sees the subscribers of one node only. Send it to the shard of each channel.',
};

const NOTIFICATION = /^__key(?:space|event|\*)/;
const KEY_CHANNEL = /^__keyspace@[^_]+__:/;

interface Unmatched {
  /** For each master, the number of calls that it has received and some other master has not. */
  readonly calls: Map<WatchedNode, number>;
  readonly keys: Set<string>;
}

export class SingleNodeHazards {
  readonly #byCommand = new Map<string, Unmatched>();
  readonly #nodes: readonly WatchedNode[];

  constructor(nodes: readonly WatchedNode[]) {
    this.#nodes = nodes;
  }

  add(node: WatchedNode, command: string, argv: readonly ByteString[]): void {
    const patterns = command in REMEDIES ? patternsOf(command, argv) : null;
    if (patterns === null) return;
    if (REMEDIES[command] === SERIES && node.process.node.modules.part(KnownShards).areComplete) return;
    const master = node.master ?? node;
    const hasSlots = !/^PUBSUB (?!SHARD)/.test(command);
    if (hasSlots && patterns.length > 0 && patterns.every((pattern) => servesAllOf(master, pattern))) return;
    const { calls, keys }: Unmatched = this.#byCommand.get(command) ?? { calls: new Map(), keys: new Set() };
    this.#byCommand.set(command, { calls, keys });
    calls.set(master, (calls.get(master) ?? 0) + 1);
    for (const pattern of patterns) if (keys.size < MAX_EXAMPLES) keys.add(exampleKeyText(pattern));
    // No client can send the command to a stopped master.
    const masters = this.#nodes.filter(({ backendNode, slots }) => backendNode.isRunning && slots.length > 0);
    // A client that sends to all masters also reaches those without slots.
    if (masters.length > 0 && !masters.includes(master)) calls.delete(master);
    if (masters.every((one) => (calls.get(one) ?? 0) > 0))
      for (const one of masters) calls.set(one, calls.get(one)! - 1);
  }

  get entries(): ClusterHazard[] {
    return [...this.#byCommand].flatMap(([command, { calls, keys }]) => {
      const count = Math.max(0, ...calls.values());
      return count === 0
        ? []
        : { kind: 'single-node', command, count, keys: [...keys], remedy: REMEDIES[command]! };
    });
  }
}

/** Returns the patterns or channels that limit a command's scope; null if the call is no hazard at all. */
function patternsOf(command: string, [, ...args]: readonly ByteString[]): readonly ByteString[] | null {
  if (command === 'KEYS') return args;
  if (command.startsWith('PUBSUB')) return args.slice(1);
  // A SCAN iteration counts once, however many pages it has.
  if (command === 'SCAN')
    return args[0] === '0'
      ? args.filter((_, at) => at % 2 === 0 && args[at - 1]?.toLowerCase() === 'match')
      : null;
  if (!command.endsWith('SUBSCRIBE')) return [];
  const channels = args.filter((channel) => NOTIFICATION.test(channel));
  return channels.length === 0 ? null : channels;
}

function servesAllOf({ slots }: WatchedNode, pattern: ByteString): boolean {
  const keys = pattern.replace(KEY_CHANNEL, '');
  const slot = NOTIFICATION.test(keys) ? null : slotOfPattern(keys);
  return slot !== null && slots.some(([first, last]) => first <= slot && slot <= last);
}
