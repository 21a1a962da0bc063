/**
 * CLUSTER SLOT-STATS: key counts and usage of this shard's slots. https://valkey.io/commands/cluster-slot-stats/
 */

import { SLOT_COUNT } from '../../cluster/constants.js';
import { slotsIn } from '../../cluster/slots/slot-bitmap.js';
import type { SlotUsage } from '../../cluster/slots/slot-stats.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { isSince, type Since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  DUPLICATE_SLOT_FILTER,
  SLOT_STATS_LIMIT,
  SYNTAX_ERROR,
  slotStatsRangeReversed,
  UNKNOWN_SLOT_METRIC,
} from '../../resp/errors/index.js';
import { parseIntegerInRange } from '../../resp/integer.js';
import { type ErrorReply, MapReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { estimateKeySize } from '../server/key-size.js';
import { isError, requiringClusterMode, slotOrError, tooManyArguments } from './subcommand.js';

interface Scope {
  readonly cluster: ClusterStateMachine;
  readonly context: CommandContext;
}

type Measure = (scope: Scope, slot: number) => number;

interface Metric {
  readonly name: string;
  /** The word in cluster-slot-stats-enabled that enables this metric; `yes` enables all. */
  readonly word: string;
  readonly since?: Since;
  readonly measure: Measure;
}

const keyCount: Measure = ({ cluster }, slot) => cluster.state.host.keys.countKeysInSlot(slot);
const usageOf = ({ cluster }: Scope, slot: number): Readonly<SlotUsage> => cluster.state.slots.usage.of(slot);

/** The optional metrics, in reply order. Each is reported only if enabled. */
const METRICS: readonly Metric[] = [
  { name: 'memory-bytes', word: 'mem', since: { redis: '8.6.0' }, measure: memoryBytes },
  { name: 'cpu-usec', word: 'cpu', measure: (scope, slot) => Math.round(usageOf(scope, slot).cpuUs) },
  { name: 'network-bytes-in', word: 'net', measure: (scope, slot) => usageOf(scope, slot).bytesIn },
  { name: 'network-bytes-out', word: 'net', measure: (scope, slot) => usageOf(scope, slot).bytesOut },
];

function memoryBytes({ cluster, context: { db, node } }: Scope, slot: number): number {
  const { keys } = cluster.state.host;
  let bytes = 0;
  for (const key of keys.keysInSlot(slot, keys.countKeysInSlot(slot))) {
    const value = db.peekStored(key);
    if (value !== undefined) bytes += estimateKeySize(key, value, node);
  }
  return bytes;
}

function keptMetrics({ config, version }: CommandContext['node']): readonly Metric[] {
  const words = config.values['cluster-slot-stats-enabled'];
  return METRICS.filter(
    ({ word, since }) =>
      (words === 'yes' || words.split(' ').includes(word)) &&
      (since === undefined || isSince(version, since)),
  );
}

function slotStats(
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const kind = keywordAt(argv, 2);
  const scope = { cluster, context };
  const metrics = keptMetrics(context.node);
  if (kind === 'slotsrange' && argv.length === 5) return ofRange(scope, argv, metrics);
  if (kind === 'orderby' && argv.length >= 4) return ordered(scope, argv, metrics);
  return tooManyArguments(argv);
}

function ofRange(scope: Scope, argv: readonly ByteString[], metrics: readonly Metric[]): Reply {
  const start = slotOrError(argv[3]!);
  if (isError(start)) return start;
  const end = slotOrError(argv[4]!);
  if (isError(end)) return end;
  if (start > end) return slotStatsRangeReversed(start, end);
  return slotsOfShard(scope.cluster)
    .filter((slot) => slot >= start && slot <= end)
    .map((slot) => described(scope, slot, metrics));
}

interface Order {
  readonly limit: number;
  readonly isAscending: boolean;
}

function ordered(scope: Scope, argv: readonly ByteString[], metrics: readonly Metric[]): Reply {
  const name = keywordAt(argv, 3);
  const measure = name === 'key-count' ? keyCount : metrics.find((metric) => metric.name === name)?.measure;
  if (measure === undefined) return UNKNOWN_SLOT_METRIC;
  const order = parseOrder(argv);
  if (isError(order)) return order;
  const direction = order.isAscending ? 1 : -1;
  const measured = slotsOfShard(scope.cluster).map((slot) => ({ slot, value: measure(scope, slot) }));
  measured.sort((one, other) => direction * (one.value - other.value) || one.slot - other.slot);
  return measured.slice(0, order.limit).map(({ slot }) => described(scope, slot, metrics));
}

function parseOrder(argv: readonly ByteString[]): Order | ErrorReply {
  let limit: number | null = null;
  let isAscending: boolean | null = null;
  for (let index = 4; index < argv.length; index++) {
    const option = keywordAt(argv, index);
    let isRepeated: boolean;
    if (option === 'limit' && index + 1 < argv.length) {
      isRepeated = limit !== null;
      limit = parseIntegerInRange(argv[++index]!, 1, SLOT_COUNT);
      if (limit === null) return SLOT_STATS_LIMIT;
    } else if (option === 'asc' || option === 'desc') {
      isRepeated = isAscending !== null;
      isAscending = option === 'asc';
    } else {
      return SYNTAX_ERROR;
    }
    if (isRepeated) return DUPLICATE_SLOT_FILTER;
  }
  return { limit: limit ?? SLOT_COUNT, isAscending: isAscending ?? false };
}

function slotsOfShard({ state }: ClusterStateMachine): number[] {
  return [...slotsIn((state.myMaster ?? state.myself).slots.ranges)];
}

function described(scope: Scope, slot: number, metrics: readonly Metric[]): Reply {
  const stats: Reply[] = ['key-count', keyCount(scope, slot)];
  for (const { name, measure } of metrics) stats.push(name, measure(scope, slot));
  return [slot, new MapReply(stats)];
}

export const slotStatsCommands = [
  {
    name: 'slot-stats',
    summary: 'Reports how many keys the slots of this shard have, and how much they are used.',
    since: { redis: '8.2.0', valkey: '8.0.0' },
    group: 'cluster',
    complexity:
      'O(N) where N is the total number of slots based on arguments. O(N*log(N)) with ORDERBY subcommand.',
    arity: -4,
    flags: ['loading', 'stale'],
    tips: ['nondeterministic_output', 'request_policy:all_shards'],
    run: requiringClusterMode(slotStats),
  },
] as const satisfies readonly Command[];
