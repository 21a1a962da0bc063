/** A node's connections to the client ports of other nodes, for ask-shards.ts. Each carries one command at a time. */
import { INTERNAL_USER } from '../commands/acl/user.js';
import type { NodeContext } from '../commands/context.js';
import type { ModuleState } from '../commands/modules-api.js';
import type { ByteStream } from '../replication/replication-host.js';
import { type ByteString, bytesToByteString } from '../resp/byte-string.js';
import { DoubleReply, ErrorReply, MapReply, type Reply, SetReply, SimpleString } from '../resp/reply.js';
import { decodeReplies, type ReplyBuilder, ReplyDecoder } from '../resp/reply-decoder.js';
import type { RespVersion } from '../resp/reply-encoder.js';
import { requestPieces } from '../resp/request-encoder.js';

/**
 * A shard's reply, or why it is lost: `refused` if connecting or logging in did not finish, `closed` if the
 * connection ended later.
 */
export type ShardResponse = { readonly reply: Reply } | { readonly lost: 'refused' | 'closed' };

/**
 * The limit on idle connections for each address and protocol. A burst of queries opens more, and closes them
 * afterwards.
 */
const MAX_IDLE_LINKS = 4;

const REPLIES: ReplyBuilder<Reply> = {
  scalar(type, text) {
    if (text === null || type === '_') return null;
    if (type === '+') return new SimpleString(text);
    if (type === '-') return new ErrorReply(text);
    if (type === ':') return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text);
    return type === ',' ? new DoubleReply(Number(text.replace('inf', 'Infinity')), text) : text;
  },
  aggregate: (type, items) =>
    type === '%' ? new MapReply(items) : type === '~' ? new SetReply(items) : items,
};

export function decodeShardResponse(bytes: ByteString): ShardResponse {
  return { reply: decodeReplies(bytes, REPLIES)[0] ?? null };
}

interface Link {
  readonly stream: ByteStream;
  /** The command to send when the connection opens; null once it is open. */
  unsent: readonly ByteString[] | null;
  onAnswer: ((answer: ShardResponse) => void) | null;
}

export class ShardLinks implements ModuleState {
  readonly #node: NodeContext;
  /** The idle connections, by address and protocol. */
  readonly #idle = new Map<string, Set<Link>>();

  constructor(node: NodeContext) {
    this.#node = node;
  }

  /**
   * @param onAnswer called later, at most once.
   * @returns a function that gives up the wait, or null if no connection could be started.
   */
  send(
    { ip, port }: { readonly ip: string; readonly port: number },
    protocol: RespVersion,
    argv: readonly ByteString[],
    onAnswer: (answer: ShardResponse) => void,
  ): (() => void) | null {
    const name = `${ip} ${port} ${protocol}`;
    const idle = this.#idle.get(name) ?? new Set();
    this.#idle.set(name, idle);
    const [kept] = idle;
    const link = kept ?? this.#open(ip, port, protocol, idle);
    if (link === null) return null;
    idle.delete(link);
    link.onAnswer = onAnswer;
    if (link.unsent === null) write(link, argv);
    else link.unsent = argv;
    return () => {
      if (link.onAnswer !== onAnswer) return;
      link.onAnswer = null;
      link.stream.close();
    };
  }

  stop(): void {
    for (const links of this.#idle.values()) for (const { stream } of links) stream.close();
    this.#idle.clear();
  }

  #open(ip: string, port: number, protocol: RespVersion, idle: Set<Link>): Link | null {
    let greetingReplies = 0;
    const finish = (answer: ShardResponse): void => {
      const { onAnswer } = link;
      link.onAnswer = null;
      onAnswer?.(answer);
    };
    const decoder = new ReplyDecoder((_frame, reply) => {
      // Replies to AUTH and HELLO are skipped. If the login has failed, the command fails too.
      if (greetingReplies-- > 0 || link.onAnswer === null) return;
      if (idle.size < MAX_IDLE_LINKS && !(reply instanceof ErrorReply && reply.code === 'NOAUTH'))
        idle.add(link);
      else link.stream.close();
      finish({ reply });
    }, REPLIES);
    const stream = this.#node.modules.connect(ip, port, {
      connectsAtOnce: true,
      isBetweenShards: true,
      onConnected: () => {
        if (link.onAnswer === null) return;
        const greeting = [...this.#login(link.stream), ...(protocol === 3 ? [['HELLO', '3']] : [])];
        greetingReplies = greeting.length;
        for (const argv of [...greeting, link.unsent ?? []]) write(link, argv);
        link.unsent = null;
      },
      onData: (chunk) => decoder.push(bytesToByteString(chunk)),
      onClose() {
        idle.delete(link);
        finish({ lost: link.unsent === null && greetingReplies <= 0 ? 'closed' : 'refused' });
      },
    });
    if (stream === null) return null;
    const link: Link = { stream, unsent: [], onAnswer: null };
    return link;
  }

  /**
   * The AUTH command, if any. Redis shares a secret over the cluster bus. Here a node trusts the nodes in its
   * process, and others need a password.
   */
  #login({ remoteIp }: ByteStream): ByteString[][] {
    if (remoteIp === undefined) return [['AUTH', INTERNAL_USER, '']];
    const { masteruser, masterauth, requirepass } = this.#node.config.values;
    const password = masterauth || requirepass;
    return password === '' ? [] : [['AUTH', masteruser || 'default', password]];
  }
}

function write({ stream }: Link, argv: readonly ByteString[]): void {
  for (const piece of requestPieces(argv)) stream.write(piece);
}
