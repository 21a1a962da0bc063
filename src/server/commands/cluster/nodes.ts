/** CLUSTER MEET, FORGET, REPLICATE, REPLICAS, SLAVES and COUNT-FAILURE-REPORTS: commands about other nodes. https://redis.io/docs/latest/commands/cluster-meet/ */

import { BUS_PORT_OFFSET, NODE_ID_LENGTH } from '../../cluster/constants.js';
import { describeNode } from '../../cluster/describe/describe-nodes.js';
import { listedReplicas } from '../../cluster/shards/replica-list.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  CANNOT_FORGET_MY_MASTER,
  CANNOT_FORGET_MYSELF,
  CANNOT_REPLICATE_MYSELF,
  CANNOT_REPLICATE_REPLICA,
  invalidMeetPort,
  invalidNodeAddress,
  NODE_NOT_A_MASTER,
  REPLICATE_NOT_EMPTY,
} from '../../resp/errors/index.js';
import { parseBigInteger } from '../../resp/integer.js';
import { NO_REPLY, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { failAssertion } from '../panic.js';
import {
  askingClientOf,
  isError,
  nodeOrError,
  requiringClusterMode,
  tooManyArguments,
} from './subcommand.js';

/** Since 7.2, FORGET is gossiped, so naming a recently forgotten node is not an error. */
const spreadsForgotten = since('7.2');

function meet(cluster: ClusterStateMachine, argv: readonly ByteString[], { node }: CommandContext): Reply {
  if (argv.length > 5) return tooManyArguments(argv);
  const [, , ip, portText, busPortText] = argv as [string, string, string, string, string | undefined];
  const port = parseBigInteger(portText);
  if (port === null) return invalidMeetPort('base', portText, node.version);
  const busPort = busPortText === undefined ? port + BigInt(BUS_PORT_OFFSET) : parseBigInteger(busPortText);
  if (busPort === null) return invalidMeetPort('bus', busPortText!, node.version);
  const started = cluster.meet(asCString(ip), asInt32(port), asInt32(busPort));
  return started === 'invalid-address' ? invalidNodeAddress(ip, portText) : OK;
}

/** Redis truncates ports to 32 bits before it validates them. */
function asInt32(value: bigint): number {
  return Number(BigInt.asIntN(32, value));
}

function forget(cluster: ClusterStateMachine, argv: readonly ByteString[], context: CommandContext): Reply {
  const { myself, nodes } = cluster.state;
  const id = argv[2]!;
  const node = nodeOrError(cluster, id);
  if (isError(node)) {
    const isForgotten = nodes.isBlacklisted(toLowerAscii(id.slice(0, NODE_ID_LENGTH)));
    return isForgotten && spreadsForgotten(context.node.version) ? OK : node;
  }
  if (node === myself) return CANNOT_FORGET_MYSELF;
  if (myself.isReplica && myself.replicaOf === node) return CANNOT_FORGET_MY_MASTER;
  cluster.forget(node);
  return OK;
}

const mayReplicateNobody = since({ valkey: '9.0.0' });
const keepsItsMaster = since({ valkey: '8.0.0' });

function replicate(
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const { host, myself, version } = cluster.state;
  if (argv.length > 3) {
    const isNobody = keywordAt(argv, 2) === 'no' && keywordAt(argv, 3) === 'one';
    if (argv.length > 4 || !isNobody || !mayReplicateNobody(version)) return tooManyArguments(argv);
    cluster.replicateNobody();
    return OK;
  }
  const node = nodeOrError(cluster, argv[2]!);
  if (isError(node)) return node;
  if (node === myself) return CANNOT_REPLICATE_MYSELF;
  if (node.isReplica) return CANNOT_REPLICATE_REPLICA;
  if (myself.isMaster && (myself.slots.count !== 0 || host.keys.totalKeys() !== 0))
    return REPLICATE_NOT_EMPTY;
  if (myself.slots.count !== 0) {
    // A replica can be given slots, but real Redis then crashes on CLUSTER REPLICATE.
    failAssertion(context.node, 'myself->numslots == 0');
    return NO_REPLY;
  }
  if (node !== myself.replicaOf || !keepsItsMaster(version)) cluster.replicate(node);
  return OK;
}

function listReplicas(
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
): Reply {
  const node = nodeOrError(cluster, argv[2]!);
  if (isError(node)) return node;
  if (node.isReplica) return NODE_NOT_A_MASTER;
  const askingClient = askingClientOf(context);
  return listedReplicas(node, cluster.state.version).map((replica) =>
    describeNode(cluster.state, replica, askingClient),
  );
}

export const nodeCommands = [
  {
    name: 'count-failure-reports',
    summary: 'Reports how many other masters currently report a node as failing.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the number of failure reports',
    arity: 3,
    flags: ['admin', 'stale'],
    variants: [[since({ redis: '8.8.0' }), { flags: ['admin', 'loading', 'stale'] }]],
    history: [[{ valkey: '9.0.0' }, 'Reports of a node that is marked as failed no longer count.']],
    tips: ['nondeterministic_output'],
    run: requiringClusterMode((cluster, argv) => {
      const node = nodeOrError(cluster, argv[2]!);
      return isError(node) ? node : cluster.countFailureReports(node);
    }),
  },
  {
    name: 'forget',
    summary: 'Removes a node from the node table and ignores it for a minute.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 3,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode(forget),
  },
  {
    name: 'meet',
    summary: 'Starts a handshake with another node, so that both become part of one cluster.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: -4,
    flags: ['admin', 'stale', 'no_async_loading'],
    history: [['4.0.0', 'The port of the cluster bus can be given.']],
    run: requiringClusterMode(meet),
  },
  {
    name: 'replicas',
    summary: 'Describes the replicas of a master.',
    since: '5.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the number of replicas.',
    arity: 3,
    flags: ['admin', 'stale'],
    tips: ['nondeterministic_output'],
    variants: [
      [since({ redis: '8.8.0' }), { flags: ['admin', 'loading', 'stale'] }],
      [until('7.2'), { complexity: 'O(1)' }],
    ],
    run: requiringClusterMode(listReplicas),
  },
  {
    name: 'replicate',
    summary: 'Makes this node a replica of a master.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 3,
    flags: ['admin', 'stale', 'no_async_loading'],
    variants: [
      [
        mayReplicateNobody,
        {
          arity: -3,
          history: [[{ valkey: '9.0.0' }, '`NO ONE` makes a master without slots of a replica.']],
        },
      ],
    ],
    run: requiringClusterMode(replicate),
  },
  {
    name: 'slaves',
    summary: 'The old name of CLUSTER REPLICAS.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(N) where N is the number of replicas.',
    arity: 3,
    flags: ['admin', 'stale'],
    tips: ['nondeterministic_output'],
    deprecated: { since: '5.0.0', replacedBy: '`CLUSTER REPLICAS`' },
    variants: [
      [since({ redis: '8.8.0' }), { flags: ['admin', 'loading', 'stale'] }],
      [until('7.2'), { complexity: 'O(1)' }],
    ],
    run: requiringClusterMode(listReplicas),
  },
] as const satisfies readonly Command[];
