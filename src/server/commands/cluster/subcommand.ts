/** What the subcommands of CLUSTER have in common (clusterCommand in cluster.c). */

import { SLOT_COUNT } from '../../cluster/constants.js';
import type { AskingClient } from '../../cluster/describe/endpoint.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  CLUSTER_DISABLED,
  INVALID_OR_OUT_OF_RANGE_SLOT,
  unknownNode,
  unknownSubcommandOrArity,
} from '../../resp/errors/index.js';
import { parseIntegerInRange } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { CommandHandler } from '../command.js';
import type { CommandContext } from '../context.js';

/** A handler that runs in cluster mode only. */
type ClusterHandler = (
  cluster: ClusterStateMachine,
  argv: readonly ByteString[],
  context: CommandContext,
) => Reply;

export function requiringClusterMode(handler: ClusterHandler): CommandHandler {
  return (context, argv) => {
    const { cluster } = context.node;
    return cluster === null ? CLUSTER_DISABLED : handler(cluster, argv, context);
  };
}

/** The properties of the client that affect how the topology is described to it. */
export function askingClientOf({ node, session }: CommandContext): AskingClient {
  return {
    version: node.version,
    tls: session.tls === true,
    ipv6: session.address.startsWith('['),
    announced: node.advertisedAddresses ?? null,
  };
}

export function nodeOrError(cluster: ClusterStateMachine, id: ByteString): ClusterNode | ErrorReply {
  return cluster.state.nodes.get(id) ?? unknownNode(id);
}

export function slotOrError(argument: ByteString): number | ErrorReply {
  return parseIntegerInRange(argument, 0, SLOT_COUNT - 1) ?? INVALID_OR_OUT_OF_RANGE_SLOT;
}

/** The error for a known subcommand with wrong or too many arguments. */
export function tooManyArguments(argv: readonly ByteString[]): ErrorReply {
  return unknownSubcommandOrArity(argv[0]!, argv[1]!);
}

export function isError(value: unknown): value is ErrorReply {
  return value instanceof ErrorReply;
}
