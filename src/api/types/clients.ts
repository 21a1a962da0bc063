/** What clients send, and filters for it. */
import type { LimitOptions } from '../../base/timeout-option.js';
import type { MessageFilterOf } from './faults.js';
import type { OneOrMore } from './nodes.js';

/** A client, as CLIENT LIST reports it. */
export interface CallingClient {
  readonly id: number;
  readonly name: string;
  /** `ip:port` */
  readonly address: string;
}

/** A command that a client sent. */
export interface CommandCallOf<Node> {
  /** The time on the nodes' clock, in Unix milliseconds. */
  readonly atMs: number;
  /** The node that received it. */
  readonly node: Node;
  /** In upper case, with its subcommand: `GET`, `CLUSTER SLOTS`. */
  readonly command: string;
  /** The arguments after the command and subcommand, decoded as UTF-8. */
  readonly args: readonly string[];
  readonly keys: readonly string[];
  /** Hash slot of the first key, or null if it has no key. */
  readonly slot: number | null;
  readonly client: CallingClient;
}

/** Selects client connections. */
export interface ClientFilter {
  /**
   * The whole name that was set with CLIENT SETNAME, or a regular expression, not a glob.
   * @example
   * cluster.inject({ delay: '2s' }, { client: { name: /^worker-/ } });
   */
  readonly name?: string | RegExp;
  /** The reply of CLIENT ID. Each node numbers its clients separately. */
  readonly id?: number;
  /** The client's `ip:port`, as in CLIENT LIST: `'127.0.0.1:50412'`. */
  readonly address?: string;
}

/** Selects connections. Default: all. */
export interface ConnectionFilter {
  /**
   * Only these clients.
   * @example
   * cluster.inject({ stall: 'command' }, { client: { name: 'worker' } });
   */
  readonly client?: ClientFilter;
}

/** Selects commands. A command must match every field that is given. */
export interface CallFilterOf<Node> extends ConnectionFilter {
  /**
   * One or more command names, case-insensitive. `'CLUSTER'` matches all its subcommands.
   * @example
   * cluster.inject({ error: 'LOADING' }, { command: ['GET', 'CLUSTER SLOTS'] });
   */
  readonly command?: OneOrMore<string>;
  /**
   * A whole key name or a regular expression, not a glob. It must fit one of the command's keys, including any
   * prefix that the client adds.
   * @example
   * cluster.inject({ reset: 'reply' }, { command: 'INCR', key: 'counter' });
   */
  readonly key?: string | RegExp;
  /**
   * Hash slot of the command's first key, or an inclusive range of slots.
   * @example
   * cluster.inject({ error: 'CLUSTERDOWN' }, { slot: [0, 5460] });
   */
  readonly slot?: number | readonly [first: number, last: number];
  /**
   * A predicate, applied after the other fields.
   * @example
   * cluster.inject({ error: 'OOM' }, { command: 'SET', match: ({ args }) => args[1].length > 1000 });
   */
  readonly match?: (call: CommandCallOf<Node>) => boolean;
}

/** Options of `whenCommand()`. */
export interface WhenCommandOptionsOf<Node> extends Omit<CallFilterOf<Node>, 'command'>, LimitOptions {
  /** Counts only commands sent to this node. */
  readonly node?: Node;
  /** Number of commands to wait for. Default 1. */
  readonly times?: number;
}

/** Options of `whenBlocked()`. */
export interface WhenBlockedOptionsOf<Node> extends LimitOptions {
  /** Only clients of this node. */
  readonly node?: Node;
}

/** What `record()` adds to the event log. */
export interface RecordOptionsOf<Node> {
  /**
   * Clients' commands: all, or those that match a filter.
   * @example
   * using _recording = cluster.record({ commands: { command: 'SET' } });
   */
  readonly commands?: true | CallFilterOf<Node>;
  /**
   * Messages between nodes: all bus messages, or those that match a filter.
   * @example
   * using _recording = cluster.record({ messages: { type: 'FAILOVER_AUTH_REQUEST' } });
   */
  readonly messages?: true | MessageFilterOf<Node>;
}

/** A client that is waiting in a blocking command. */
export interface BlockedClientOf<Node> {
  readonly node: Node;
  readonly client: CallingClient;
  /** In upper case: `BLPOP`. */
  readonly command: string;
  readonly keys: readonly string[];
}

/** Why an acknowledged write was lost. */
export type LossReason =
  /** The promoted replica had not received it, because replication is asynchronous. */
  | 'not-replicated'
  /** The promoted replica, or the master that REPLICAOF named, was not in sync with the node at all. */
  | 'replica-not-in-sync'
  /** A master on the minority side of a partition accepted it after it had been replaced, or a master lost its slot in a dispute. */
  | 'stale-master'
  /** The master restarted without its data, or with older data, before a replica was promoted. */
  | 'restarted-empty'
  /** It is on the target of an interrupted slot migration, and no client is sent there. */
  | 'stranded';

/** A write that was executed and whose effect is gone. Long `args` are truncated. */
export interface LostWriteOf<Node> extends CommandCallOf<Node> {
  /** The time on the nodes' clock at which it was lost. */
  readonly lostAtMs: number;
  readonly reason: LossReason;
  /** The reason as a sentence. */
  readonly why: string;
}

/**
 * Counts of client connections. A stopped node counts neither connections nor commands, so a limit on them passes during a retry
 * storm. To count the attempts, keep the node running, and read the `hits` of `node.refuseConnections({ how: 'reset' })`.
 */
export interface ConnectionCounts {
  /** Accepted since the start. */
  readonly opened: number;
  readonly closed: number;
  /** Rejected by a fault. */
  readonly refused: number;
  /** Open now. */
  readonly open: number;
}

/** Counts of MOVED and ASK replies. */
export interface RedirectCounts {
  readonly moved: number;
  readonly ask: number;
}
