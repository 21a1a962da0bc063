/** Lets a module's command ask other nodes and wait for their replies, over connections that link faults apply to. */
import type { ClusterNode } from '../cluster/membership/cluster-node.js';
import type { CommandContext, NodeContext } from '../commands/context.js';
import type { ByteString } from '../resp/byte-string.js';
import { ErrorReply, NO_REPLY, type Reply } from '../resp/reply.js';
import { encodeReply, type RespVersion } from '../resp/reply-encoder.js';
import type { Timer } from '../time/clock.js';
import { decodeShardResponse, ShardLinks, type ShardResponse } from './shard-links.js';

/** A shard's address. It is a copy, so a module can keep it after the cluster has changed. */
export interface ShardAddress {
  readonly id: string;
  readonly ip: string;
  readonly port: number;
}

export interface ShardRequest {
  readonly shards: readonly ShardAddress[];
  /** The command for a shard. Its handler has to reply at once, for that node alone. The asking node runs it directly. */
  commandFor(shard: ShardAddress): readonly ByteString[];
  /** The protocol of the shards' replies. Only RESP3 keeps maps and doubles apart from arrays and strings. */
  readonly protocol: RespVersion;
  /** How long to wait for the shards; 0 for no timeout. */
  readonly timeoutMs: number;
  /**
   * Decides the client's reply. While the client waits, it is called after each answer and every 100 ms. It must return
   * a reply if `isTimeUp`: at the timeout, or if no other node had to be asked.
   * @param answers in the order of `shards`; undefined where none has arrived.
   * @returns the client's reply, or undefined to keep waiting.
   */
  decide(answers: readonly (ShardResponse | undefined)[], isTimeUp: boolean): Reply | undefined;
}

const CHECK_INTERVAL_MS = 100;
const NO_ANSWER = new ErrorReply('ERR a shard did not reply');

export function shardAddressOf(
  { config }: NodeContext,
  { id, ip, port, tlsPort }: ClusterNode,
): ShardAddress {
  return { id, ip, port: config.values['tls-replication'] ? tlsPort : port };
}

/** The masters that have slots in this node's view. */
export function slotOwners({ cluster }: NodeContext): ClusterNode[] {
  return cluster?.state.nodes.list.filter(({ isMaster, slots }) => isMaster && slots.count > 0) ?? [];
}

/**
 * Sends the request, and blocks the client if needed. Check `context.mayBlock` first, and return the result as the reply.
 */
export function askShards(context: CommandContext, request: ShardRequest): Reply {
  const { node, session } = context;
  const { shards, protocol, timeoutMs } = request;
  const myId = node.cluster?.state.myself.id;
  const answers = shards.map((shard) =>
    shard.id === myId ? askMyself(context, request.commandFor(shard), protocol) : undefined,
  );
  if (!answers.includes(undefined)) return request.decide(answers, true) ?? NO_ANSWER;

  let timer: Timer | undefined;
  let isWaiting = true;
  const check = (): void => {
    if (!isWaiting) return;
    const reply = request.decide(answers, false);
    if (reply !== undefined) session.unblock(reply);
  };
  const checkAfter = (delayMs: number): void => {
    timer?.cancel();
    timer = node.clock.scheduleAfter(delayMs, () => {
      checkAfter(CHECK_INTERVAL_MS);
      check();
    });
  };
  const links = node.modules.part(ShardLinks);
  const cancels = shards.map((shard, index) => {
    if (shard.id === myId) return null;
    const cancel = links.send(shard, protocol, request.commandFor(shard), (answer) => {
      answers[index] = answer;
      check();
    });
    if (cancel === null) answers[index] = { lost: 'refused' };
    return cancel;
  });
  checkAfter(answers.includes(undefined) ? CHECK_INTERVAL_MS : 0);
  session.block({
    kind: 'module',
    timeoutAtMs: timeoutMs === 0 ? 0 : context.nowMs + timeoutMs,
    onTimeout: () => request.decide(answers, true) ?? NO_ANSWER,
    release() {
      isWaiting = false;
      timer?.cancel();
      for (const cancel of cancels) cancel?.();
    },
  });
  return NO_REPLY;
}

/** Runs the command locally. Its reply is encoded and decoded, to have the same form as those of other shards. */
function askMyself(
  context: CommandContext,
  argv: readonly ByteString[],
  protocol: RespVersion,
): ShardResponse {
  const { node, session } = context;
  const command = node.commands.original.resolve(argv);
  if (command === undefined) throw new Error(`there is no command ${argv[0]}`);
  const ownProtocol = session.protocol;
  session.protocol = protocol;
  const reply = context.call({ command, argv });
  session.protocol = ownProtocol;
  return decodeShardResponse(encodeReply(reply, protocol, node.version));
}
