/**
 * Runs a search command across the shards. While a master is dead, it behaves as a real Redis 8.8 cluster was seen to: the
 * list of shards stays out of date until the dead node returns or is forgotten.
 */
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { CommandContext, NodeContext } from '../../commands/context.js';
import { mustObeyClient } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, NO_REPLY, OK, type Reply } from '../../resp/reply.js';
import { askShards, shardAddressOf, slotOwners } from '../ask-shards.js';
import { catchSearchErrors, throwSearchError } from './errors.js';
import type { ShardedRead } from './replies.js';
import { decodeShardResult, type ShardResult } from './values.js';

const CANNOT_SEND = new ErrorReply('Could not send query to cluster');
/** For this long after a master dies, a node's first query still succeeds, without that shard's results. */
const UNNOTICED_MS = 500;
/**
 * For this long after a master was marked as failed, the replica that replaced it blocks the commands that need other
 * shards (except FT.INFO). Then it fails them.
 */
const PROMOTED_HANG_MS = 30_000;

/**
 * For each dead master that a query has tried to reach, when its bus link was lost. This tells the first query from
 * later ones.
 */
const noticed = new WeakMap<ClusterNode, number>();

/**
 * Whether the command must involve other shards. False for a standalone server, for a replicated or replayed command,
 * or if no other shard has slots.
 */
export function needsOtherShards({ node, session }: CommandContext): boolean {
  if (node.cluster === null || mustObeyClient(session)) return false;
  const { myself } = node.cluster.state;
  const owners = slotOwners(node);
  return owners.length > 1 || owners.some((owner) => owner !== myself && owner !== myself.replicaOf);
}

function checkMayBlock({ mayBlock, command }: CommandContext): void {
  if (!mayBlock) throwSearchError(`Cannot perform \`${command.fullName}\`: Cannot block`);
}

/** The masters to ask, and those that a failover has replaced and that have not come back. */
function viewOf(node: NodeContext): { readonly owners: ClusterNode[]; readonly replaced: ClusterNode[] } {
  const owners = slotOwners(node);
  const replaced = (node.cluster?.state.nodes.list ?? []).filter(
    (other) =>
      other.isMaster &&
      other.slots.count === 0 &&
      !other.isMyself &&
      (other.isFailing || other.isPossiblyFailing || !other.hasInboundLink) &&
      owners.some(({ shardId }) => shardId === other.shardId),
  );
  const needsAll = node.config.values['cluster-require-full-coverage'];
  const isGivenUp = ({ isFailing, replicas }: ClusterNode): boolean =>
    !needsAll && isFailing && replicas.every((replica) => replica.isFailing || replica.isPossiblyFailing);
  return { owners: owners.filter((owner) => !isGivenUp(owner)), replaced };
}

function isUnnoticed(master: ClusterNode, nowMs: number): boolean {
  const { inboundLinkLostAtMs: lostAtMs } = master;
  const isFirst = noticed.get(master) !== lostAtMs;
  noticed.set(master, lostAtMs);
  return isFirst && (master.hasInboundLink || nowMs - lostAtMs < UNNOTICED_MS);
}

function refuse({ node, session, nowMs }: CommandContext, replaced: readonly ClusterNode[]): Reply {
  const { myself } = node.cluster!.state;
  const predecessor = replaced.find(({ shardId }) => myself.isMaster && shardId === myself.shardId);
  const timeoutAtMs = (predecessor?.failTimeMs ?? 0) + PROMOTED_HANG_MS;
  if (timeoutAtMs <= nowMs) return CANNOT_SEND;
  session.block({ kind: 'module', timeoutAtMs, onTimeout: () => CANNOT_SEND });
  return NO_REPLY;
}

/**
 * Sends a change such as FT.CREATE to the masters. Each applies it for itself, so an error of one does not undo it on
 * the others.
 */
export function broadcastIndexCommand(context: CommandContext, argv: readonly ByteString[]): Reply {
  checkMayBlock(context);
  const { node, command } = context;
  const { owners, replaced } = viewOf(node);
  if (replaced.length > 0) return refuse(context, replaced);
  if (owners.some(({ isFailing }) => isFailing)) return CANNOT_SEND;
  context.preventPropagation();
  return askShards(context, {
    shards: owners.map((owner) => shardAddressOf(node, owner)),
    commandFor: () => [`_${command.fullName}`, ...argv.slice(1)],
    protocol: 3,
    timeoutMs: 0,
    decide(answers) {
      if (answers.some((answer, at) => answer === undefined && !owners[at]!.isFailing)) return undefined;
      const replies = answers.map((answer) =>
        answer !== undefined && 'reply' in answer ? answer.reply : CANNOT_SEND,
      );
      return replies.find((reply) => reply instanceof ErrorReply) ?? OK;
    },
  });
}

/** @param skipsDead leaves out the shards that cannot be reached, as FT.INFO does. */
export function readShards(
  context: CommandContext,
  argv: readonly ByteString[],
  prepare: () => ShardedRead<ShardResult>,
  skipsDead: boolean,
): Reply {
  checkMayBlock(context);
  const { node, command } = context;
  const read = prepare();
  const view = viewOf(node);
  if (view.replaced.length > 0 && !skipsDead) return refuse(context, view.replaced);
  const owners = view.owners.filter(
    (owner) => !view.replaced.some(({ shardId }) => shardId === owner.shardId),
  );
  return askShards(context, {
    shards: owners.map((owner) => shardAddressOf(node, owner)),
    commandFor: ({ id }) => {
      const { slots } = owners.find((owner) => owner.id === id)!;
      return [`_${command.fullName}`, ...argv.slice(1), slots.ranges.flat().join(' ')];
    },
    protocol: 3,
    timeoutMs: read.timeout?.ms ?? 0,
    decide(answers, isTimeUp) {
      if (answers.some((answer, at) => answer === undefined && !owners[at]!.isFailing))
        return isTimeUp ? read.timeout?.reply() : undefined;
      const parts: ShardResult[] = [];
      for (const [at, answer] of answers.entries()) {
        if (answer !== undefined && 'reply' in answer) {
          if (answer.reply instanceof ErrorReply) return new ErrorReply(answer.reply.text);
          parts.push(decodeShardResult(answer.reply));
        } else if (!skipsDead) {
          const isFirst = answer !== undefined && isUnnoticed(owners[at]!, node.clock.nowMs());
          if (!isFirst && answer?.lost !== 'closed') return CANNOT_SEND;
        }
      }
      return catchSearchErrors(command, () => read.merge(parts, false));
    },
  });
}

/**
 * Fails if this node is a master with slots but lacks some of `ranges`: the first and last slots that the asking node
 * expects it to have.
 */
export function checkSlots({ cluster }: NodeContext, ranges: ByteString): void {
  const myself = cluster?.state.myself;
  // Replicas and masters without slots pass, because after a planned failover the old master still has the data.
  if (myself === undefined || !myself.isMaster || myself.slots.count === 0) return;
  const bounds = ranges.split(' ').map(Number);
  const own = myself.slots.ranges;
  for (let at = 0; at < bounds.length; at += 2)
    if (!own.some(([first, last]) => first <= bounds[at]! && bounds[at + 1]! <= last))
      throwSearchError('SEARCH_SLOTS_UNAVAIL Query requires unavailable slots');
}
