/** A client connection as commands see it. The node implements it; the io layer or an in-memory pipe carries its bytes. */
import type { MigrationCommandReceiver } from '../cluster/slot-migration/migration-host.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Reply } from '../resp/reply.js';
import type { HashSet } from '../structures/hash-table.js';
import type { User } from './acl/user.js';
import type { EffectiveCommandFlags, KnownCommand } from './known-command.js';

export interface QueuedCommand {
  readonly command: KnownCommand;
  readonly argv: readonly ByteString[];
  /** The command's traits when it was queued, which may differ from its flags. */
  readonly traits?: EffectiveCommandFlags;
}

/** State between MULTI and EXEC. */
export interface Transaction {
  readonly queue: QueuedCommand[];
  /** A queued command was refused: EXEC answers EXECABORT. */
  aborted: boolean;
  /** The bytes that the queued commands use. */
  bytes: number;
  /** During EXEC: the hash slot that the transaction's scripts must share, once one has used a key. */
  slot?: number;
  /** The database that the last queued SELECT names. */
  dbIndex?: number;
}

export interface Session {
  /** The client has closed its end or sent QUIT, or the connection broke. */
  isClosedByClient: boolean;
  readonly id: number;
  /** The client's `ip:port`, and the node's. */
  readonly address: string;
  readonly localAddress: string;
  /** Whether the connection uses TLS. If so, cluster replies give TLS ports. */
  readonly tls?: boolean;
  /** Whether this is an external client, whose commands the test kit's interceptor sees. */
  readonly isIntercepted?: boolean;
  readonly createdAtMs: number;
  lastInteractionMs: number;
  name: ByteString;
  libName: ByteString;
  libVersion: ByteString;
  protocol: 2 | 3;
  dbIndex: number;
  /** The ACL user; null for a client with all permissions, such as the master link or the test kit. */
  user: User | null;
  authenticated: boolean;
  /** READONLY was sent: a replica may serve reads of its master's slots. */
  readonlyMode: boolean;
  /** ASKING was sent; it applies to the next command or transaction. */
  asking: boolean;
  transaction: Transaction | null;
  /** A watched key changed (or expired): EXEC answers null. */
  watchedKeyChanged: boolean;
  readonly watchedKeys: Set<WatchedKey>;
  /** The mode set by CLIENT REPLY. */
  replyMode: 'on' | 'off' | 'skip' | 'skip-next';
  noEvict: boolean;
  noTouch: boolean;
  /** CLIENT CAPA redirect: outside cluster mode, a replica may redirect this client to its master. */
  followsRedirects?: boolean;
  /** CLIENT IMPORT-SOURCE: the client sees expired keys. */
  isImportSource?: boolean;
  /** MULTI or WATCH was sent at some time. */
  hasUsedTransactions?: boolean;
  /** Whether the client uses Valkey's shared query buffer, as it does while it sends one whole request at a time. */
  readonly sharesInput?: boolean;
  /** The number of commands executed. */
  commandCount?: number;
  /** The number of socket reads from the client, and of the requests in them. */
  readonly reads?: number;
  readonly requests?: number;
  /** The CLIENT TRACKING options; null or absent if off. Only `TrackingApi` sets this. */
  tracking?: ClientTracking | null;
  /** Bytes of unread output that count towards the output buffer limits, including those in the socket. */
  readonly pendingBytes: number;
  /** The unprocessed bytes in the query buffer, and its capacity. */
  readonly queryBytes: number;
  readonly queryRoom: number;
  /** Bytes of the arguments of an incomplete request. */
  readonly argumentBytes: number;
  /** The size of the static reply buffer, and its recent peak use. */
  readonly replyRoom: number;
  readonly replyPeak: number;
  /** Null or absent without subscriptions. Only `PubSubApi` sets this. */
  subscriptions?: Subscriptions | null;
  /** Where the commands come from: a client, our master, an AOF, a script, or the source of a slot migration. */
  readonly kind: 'normal' | 'master-link' | 'aof' | 'script' | 'import';
  /** The client is a replica of ours (it sent PSYNC or SYNC). */
  isReplica: boolean;
  /** The atomic slot migration that handles this session's requests; null for an ordinary client. */
  migration: MigrationCommandReceiver | null;
  /** MONITOR was sent. */
  isMonitor?: boolean;
  /** Bytes of replies that are queued, and written to the connection after the current request or timer. */
  readonly queuedBytes?: number;
  /** The connection is closed once the replies queued so far are out. */
  closeAfterReply: boolean;
  /** Master replication offset right after the session's last write: what WAIT waits for. */
  lastWriteOffset: number;
  /** The name of the last command, as CLIENT LIST shows it. */
  lastCommand: string;
  /** `tot-net-in` and `tot-net-out` of CLIENT LIST. */
  bytesIn: number;
  bytesOut: number;
  /** Where the reply to the current command begins in the output; infinite if CLIENT REPLY suppresses it. */
  readonly replyPosition?: number;
  /** Whether the whole reply at that position has been sent to the client, with no injected fault holding it back. */
  hasDelivered?(replyPosition: number): boolean;
  /** Queues bytes for the client outside of a command's own reply (push messages, replies to a client that was blocked). */
  send(reply: Reply): void;
  /** Bytes of the replication stream buffered for a replica that is not ready yet. */
  heldBytes: number;
  /** Queues raw bytes (replication stream). @param isBuffered false exempts them from the output buffer limits. */
  sendRaw(bytes: ByteString | Uint8Array, isBuffered?: boolean): void;
  /**
   * Reserves an external client's place in the order of socket writes, although its reply is queued only when the command
   * returns.
   */
  beginReply(): void;
  /** Closes the connection now. */
  close(reason: string): void;
  /** Blocks the session's further input until unblock() or the timeout. */
  block(blocked: BlockedState): void;
  /** @param by set if CLIENT UNBLOCK ended the wait. */
  unblock(reply: Reply, by?: 'client-unblock'): void;
  readonly blocked: BlockedState | null;
  /** The command on which the session is blocked, or last was. */
  waitsWith: QueuedCommand | null;
}

/**
 * Whether the commands come from our master, the AOF or a slot migration's source, and so must be applied without the usual
 * limits (mustObeyClient in server.c).
 */
export function mustObeyClient({ kind }: Session): boolean {
  return kind === 'master-link' || kind === 'aof' || kind === 'import';
}

/** What CLIENT TRACKING ON asked for (https://redis.io/docs/latest/develop/reference/client-side-caching/). */
export interface ClientTracking {
  /** The id of the client that gets the invalidations; 0 for this one. */
  redirectTo: number;
  /** Set when an invalidation is due, but the `redirectTo` client has disconnected. */
  redirectionBroken: boolean;
  broadcast: boolean;
  optIn: boolean;
  optOut: boolean;
  noLoop: boolean;
  /** CLIENT CACHING was sent; it applies to the next transaction or command other than CLIENT. */
  caching: boolean;
  /** The BCAST prefixes, sorted; '' matches every key. */
  prefixes: readonly ByteString[];
}

/** A session's subscriptions, in order of subscription. At least one set is non-empty. */
export interface Subscriptions {
  readonly channels: HashSet;
  readonly patterns: HashSet;
  readonly shardChannels: HashSet;
}

export interface BlockedState {
  readonly kind: 'wait' | 'keys' | 'pause' | 'script' | 'shutdown' | 'module';
  /** The deadline in Unix ms on the node's clock; 0 if there is none. */
  readonly timeoutAtMs: number;
  /** The first awaited key. The client may be redirected if the node stops serving its slot. */
  readonly keyed?: { readonly key: ByteString; readonly isWrite: boolean };
  /** Returns the reply for when the wait times out. */
  onTimeout(): Reply;
  /** An action scheduled before the timeout, such as running the command again. */
  readonly wake?: { readonly atMs: number; run(): void };
  /** Removes the session from its wait list. Called once, when it is unblocked or closed. */
  release?(): void;
  /**
   * Runs the rest of a transaction after a script in it has yielded.
   * @returns the reply of EXEC, or NO_REPLY if another script yielded.
   */
  proceed?(reply: Reply): Reply;
}

export interface WatchedKey {
  readonly dbIndex: number;
  readonly key: ByteString;
  /** The key had expired already when it was watched. */
  readonly expired: boolean;
}
