/** CLUSTER INFO, LINKS, MYID, MYSHARDID, NODES, SHARDS and SLOTS: the cluster as this node sees it. https://redis.io/docs/latest/commands/cluster-shards/ */

import { describeInfo } from '../../cluster/describe/describe-info.js';
import { describeLinks } from '../../cluster/describe/describe-links.js';
import { describeNodes } from '../../cluster/describe/describe-nodes.js';
import { describeShards } from '../../cluster/describe/describe-shards.js';
import { describeSlots } from '../../cluster/describe/describe-slots.js';
import { inValkey, since, until } from '../../releases/since.js';
import type { Command } from '../command.js';
import { inHashTableOrder } from '../hash-table-order.js';
import { askingClientOf, requiringClusterMode } from './subcommand.js';

export const clusterInfoCommands = [
  {
    name: 'info',
    summary: 'Returns the state of the cluster, epochs and message counts in text form.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 2,
    flags: ['stale'],
    variants: [[since({ redis: '8.8', valkey: '8.0' }), { flags: ['loading', 'stale'] }]],
    tips: ['nondeterministic_output'],
    run: requiringClusterMode((cluster) => describeInfo(cluster.state)),
  },
  {
    name: 'links',
    summary: 'Lists the connections of the cluster bus to and from other nodes.',
    since: '7.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    arity: 2,
    flags: ['stale'],
    variants: [[since({ redis: '8.8.0' }), { flags: ['loading', 'stale'] }]],
    tips: ['nondeterministic_output'],
    run: requiringClusterMode((cluster, _argv, context) =>
      describeLinks(cluster.state, askingClientOf(context)),
    ),
  },
  {
    name: 'myid',
    summary: 'Returns the id of this node.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 2,
    flags: ['stale'],
    variants: [[since({ redis: '8.8', valkey: '8.0' }), { flags: ['loading', 'stale'] }]],
    run: requiringClusterMode((cluster) => cluster.state.myself.id),
  },
  {
    name: 'myshardid',
    summary: 'Returns the id of the shard this node belongs to.',
    since: '7.2.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 2,
    flags: ['stale'],
    variants: [[since({ redis: '8.8', valkey: '8.0' }), { flags: ['loading', 'stale'] }]],
    tips: ['nondeterministic_output'],
    run: requiringClusterMode((cluster) => cluster.state.myself.shardId),
  },
  {
    name: 'nodes',
    summary: 'Describes every known node in text form, one per line.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    arity: 2,
    flags: ['stale'],
    variants: [[since({ redis: '8.8', valkey: '8.0' }), { flags: ['loading', 'stale'] }]],
    tips: ['nondeterministic_output'],
    run: requiringClusterMode((cluster, _argv, context) =>
      describeNodes(
        cluster.state,
        askingClientOf(context),
        inHashTableOrder(context, cluster.state.nodes.list),
      ),
    ),
  },
  {
    name: 'shards',
    summary: 'Describes the shards: their slots and their nodes.',
    since: '7.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of cluster nodes',
    arity: 2,
    flags: ['loading', 'stale'],
    history: [[{ valkey: '9.1.0' }, 'Shards have an `id`, nodes an `availability-zone`.']],
    tips: ['nondeterministic_output'],
    variants: [[until('7.2'), { flags: ['stale'] }]],
    run: requiringClusterMode((cluster, _argv, context) =>
      describeShards(
        cluster.state,
        askingClientOf(context),
        inHashTableOrder(context, cluster.state.nodes.list),
      ),
    ),
  },
  {
    name: 'slots',
    summary: 'Lists ranges of hash slots with the nodes that serve them.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the total number of Cluster nodes',
    arity: 2,
    flags: ['loading', 'stale'],
    tips: ['nondeterministic_output'],
    deprecated: { since: '7.0.0', replacedBy: '`CLUSTER SHARDS`' },
    history: [
      ['4.0.0', 'Nodes are listed with their ids.'],
      ['7.0.0', 'Nodes are listed with further network metadata.'],
      [{ valkey: '9.1.0' }, 'The metadata may have an `availability-zone`.'],
    ],
    variants: [
      [inValkey, { deprecated: undefined }],
      [until('7.2'), { flags: ['stale'] }],
    ],
    run: requiringClusterMode((cluster, _argv, context) =>
      describeSlots(cluster.state, askingClientOf(context)),
    ),
  },
] as const satisfies readonly Command[];
