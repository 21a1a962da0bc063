/** The commands that find series by their labels. They have no key, so in a cluster they ask the shards that the node knows. */
import { mayReadKey } from '../../commands/acl/permission.js';
import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { timeSeriesCommand } from './declare.js';
import { KnownShards } from './known-shards.js';
import { parseLabelQuery } from './label-query.js';
import { findLocalSeries, labelReply, type MatchedSeries } from './label-results.js';
import { encodeMatchedSeries, NOT_REFRESHED, queryShards, SHARD_QUERY } from './shard-query.js';

const NO_PERMISSION = new ErrorReply(
  "ERR TSDB: current user doesn't have read permission to one or more keys that match the specified filter",
);

const mayRead = ({ session }: CommandContext, found: readonly MatchedSeries[]): boolean =>
  found.every(({ key }) => mayReadKey(session, key));

function byLabel(name: string, arity: number, summary: string): Command {
  const run = (context: CommandContext, args: readonly ByteString[]): Reply => {
    const { node } = context;
    const query = parseLabelQuery(name, args);
    const merge = (found: readonly MatchedSeries[]): Reply =>
      query.reads === 'key' || mayRead(context, found) ? labelReply(context, query, found) : NO_PERMISSION;
    const shards = node.cluster === null ? null : node.modules.part(KnownShards).list;
    if (shards === null || shards.length === 0) return merge(findLocalSeries(context, query));
    return queryShards(context, shards, [name, ...args], merge);
  };
  return timeSeriesCommand({ name, summary, arity, flags: ['readonly'], keySpecs: [], run });
}

export const labelCommands: readonly Command[] = [
  byLabel('ts.queryindex', -2, 'Returns the keys of the series whose labels match.'),
  byLabel('ts.mget', -3, 'Returns the newest sample of each series whose labels match.'),
  byLabel('ts.mrange', -4, 'Returns a range of each series whose labels match, oldest first.'),
  byLabel('ts.mrevrange', -4, 'Returns a range of each series whose labels match, newest first.'),
  timeSeriesCommand({
    name: 'timeseries.refreshcluster',
    summary: 'Makes queries by label on this node ask the masters that the cluster has now.',
    arity: -1,
    flags: ['readonly', 'noscript'],
    keySpecs: [],
    run({ node }) {
      node.modules.part(KnownShards).refresh();
      return OK;
    },
  }),
  timeSeriesCommand({
    name: SHARD_QUERY,
    isSystemCommand: true,
    summary: 'Internal to built-in nodes: the part of one shard in a query by label.',
    arity: -3,
    flags: ['readonly', 'noscript'],
    keySpecs: [],
    run(context, [name = '', ...args]) {
      if (context.node.modules.part(KnownShards).list === null) return NOT_REFRESHED;
      const query = parseLabelQuery(name, args);
      const found = findLocalSeries(context, query);
      return query.reads === 'key' || mayRead(context, found) ? encodeMatchedSeries(found) : NO_PERMISSION;
    },
  }),
];
