/** How a node of a cluster collects the series of other shards for a query by label. */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { CLUSTER_DOWN } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { askShards, type ShardAddress } from '../ask-shards.js';
import type { MatchedSeries } from './label-results.js';

export const SHARD_QUERY = 'timeseries.shardquery';
/** The reply of a shard that has not run REFRESHCLUSTER. The asking node treats it as no reply. */
export const NOT_REFRESHED = new ErrorReply('NOTREFRESHED this node has not got timeseries.REFRESHCLUSTER');

const TIMEOUT_MS = 5000;
const TIMED_OUT = new ErrorReply(
  'A multi-keys command failed because at least one shard did not reply within the given timeframe.',
);
const CANNOT_BLOCK = new ErrorReply(
  'Can not run multi sharded command inside a multi exec, lua, or when blocking is not allowed',
);

/** A series as one shard sends it. Times and values are text, which loses no precision. */
type Packed = [key: ByteString, labels: [ByteString, ByteString][], rows: string[][]];

export function encodeMatchedSeries(found: readonly MatchedSeries[]): Packed[] {
  const text = (value: number): string => (Object.is(value, -0) ? '-0' : String(value));
  return found.map(({ key, labels, rows }) => [
    key,
    labels.map((label) => [...label]),
    rows.map(({ time, values }) => [String(time), ...values.map(text)]),
  ]);
}

function unpacked([key, labels, rows]: Packed): MatchedSeries {
  return {
    key,
    labels,
    rows: rows.map(([time = '', ...values]) => ({ time: BigInt(time), values: values.map(Number) })),
  };
}

/** @param argv the client's command. @param merge makes its reply. */
export function queryShards(
  context: CommandContext,
  shards: readonly ShardAddress[],
  argv: readonly ByteString[],
  merge: (found: MatchedSeries[]) => Reply,
): Reply {
  if (!context.mayBlock) return CANNOT_BLOCK;
  return askShards(context, {
    shards,
    commandFor: () => [SHARD_QUERY, ...argv],
    protocol: 2,
    timeoutMs: TIMEOUT_MS,
    decide(answers, isTimeUp) {
      const replies = answers
        .flatMap((answer) => (answer && 'reply' in answer ? [answer.reply] : []))
        .filter((reply) => !(reply instanceof ErrorReply && reply.code === NOT_REFRESHED.code));
      if (replies.length === shards.length)
        return (
          replies.find((reply) => reply instanceof ErrorReply) ??
          merge((replies as Packed[][]).flat().map(unpacked))
        );
      if (context.node.cluster?.state.ok === false) return CLUSTER_DOWN;
      return isTimeUp ? TIMED_OUT : undefined;
    },
  });
}
