/** Faults on client connections. */
import type { CommandCallOf } from './clients.js';
import type { Delay, HitOptions } from './faults.js';
import type { CommandReply } from './nodes.js';

/** When a fault triggers: before the `'command'` is executed, or afterwards, on its `'reply'`. */
export type FaultPhase = 'command' | 'reply';

/** Error prefixes that expand to Redis's full error message. */
export type ErrorPrefix =
  | ('LOADING' | 'TRYAGAIN' | 'CLUSTERDOWN' | 'MASTERDOWN' | 'READONLY' | 'BUSY')
  | ('OOM' | 'NOAUTH' | 'NOREPLICAS' | 'NOSCRIPT' | 'CROSSSLOT');

/** What an injected fault does. It has exactly one effect. */
export type ClientFaultSpecOf<Node> = WireFaultSpec | RedirectSpec<Node> | HandlerSpec<Node>;

/** An injected redirect. */
export type RedirectSpec<Node> =
  | (RedirectSlot & {
      /**
       * Replies MOVED to this node or `host:port` without executing the command.
       * @example
       * cluster.inject({ moved: cluster.masters[1] }, { command: 'GET', times: 1 });
       */
      readonly moved: Node | string;
    })
  | (RedirectSlot & {
      /**
       * Replies ASK to this node or `host:port` without executing the command.
       * @example
       * cluster.inject({ ask: '10.0.0.1:7000' }, { key: 'cart', times: 1 });
       */
      readonly ask: Node | string;
    });

export interface RedirectSlot {
  /** The hash slot in the redirect. Default: the slot of the first key. */
  readonly slot?: number;
}

export interface HandlerSpec<Node> {
  /**
   * Returns the reply, or undefined to let the node execute the command.
   * @example
   * cluster.inject({ handler: ({ keys }) => (keys[0] === 'a' ? { status: 'QUEUED' } : undefined) });
   */
  readonly handler: CommandHandlerOf<Node>;
}

export interface EndingSpec {
  /** How the connection ends: `'close'` (FIN, default), `'reset'` (RST), or `'stall'` (it stays open and silent). */
  readonly ending?: 'close' | 'reset' | 'stall';
}

/** Faults that are plain data. */
export type WireFaultSpec =
  | {
      /**
       * Replies with this error without executing the command: a prefix of one of Redis's errors, or a whole message.
       * @example
       * cluster.inject({ error: 'LOADING' }, { command: 'GET', times: 3 });
       * cluster.inject({ error: 'ERR no' });
       */
      readonly error: ErrorPrefix | (string & {});
    }
  | {
      /**
       * Delays the reply and everything after it on the connection.
       * @example
       * cluster.inject({ delay: '200ms' });
       * cluster.inject({ delay: { min: 5, max: 50 } }, { command: 'GET' });
       */
      readonly delay: Delay;
      /** `'reply'` (default) executes the command at once; `'command'` delays its execution too. */
      readonly at?: FaultPhase;
      /** `'virtual'` (default) counts the cluster's time, which advance() moves; `'real'` counts wall-clock time. */
      readonly clock?: 'virtual' | 'real';
    }
  | {
      /**
       * Holds the command or its reply, and everything after it on the connection, until it is released.
       * @example
       * const held = cluster.inject({ hold: 'reply' }, { command: 'INCR', times: 1 });
       * await held.whenHit();
       * held.release();
       */
      readonly hold: FaultPhase;
    }
  | {
      /**
       * Resets the connection (RST) before the `'command'` is executed, or in place of its `'reply'`. A MULTI or pipeline
       * runs to its end and loses all its replies, because a server sends them in one piece.
       * @example
       * cluster.inject({ reset: 'reply' }, { command: 'SET', times: 1 });
       */
      readonly reset: FaultPhase;
    }
  | {
      /** Closes the connection (FIN) before the `'command'` is executed, or in place of its `'reply'`. */
      readonly close: FaultPhase;
    }
  | {
      /** Leaves the connection open but stops reading and writing, so the `'command'` or its `'reply'` is lost. */
      readonly stall: FaultPhase;
    }
  | (EndingSpec & {
      /**
       * Executes the command, sends this many bytes of the reply, and ends the connection.
       * @example
       * cluster.inject({ truncate: 3 }, { command: 'GET', times: 1 });
       */
      readonly truncate: number;
    })
  | (EndingSpec & {
      /**
       * Ends each connection after this many more replies.
       * @example
       * cluster.inject({ closeAfterReplies: 5, ending: 'reset' });
       */
      readonly closeAfterReplies: number;
    });

/** A handler's reply. A string is sent as a bulk string, `{ status: 'OK' }` as a simple string. */
export type HandlerReply =
  | CommandReply
  | bigint
  | Uint8Array
  | Error
  | {
      /** A simple string, such as `'OK'`. */
      readonly status: string;
    }
  | readonly HandlerReply[];

/** Returns a command's reply, or undefined to let it run. It runs inside the node, so it must not call the cluster. */
export type CommandHandlerOf<Node> = (call: CommandCallOf<Node>) => HandlerReply | undefined;

/** Options of `node.refuseConnections()`. */
export interface RefuseOptions extends HitOptions {
  /**
   * What a new connection gets: ECONNREFUSED (`'refuse'`, default), a `'reset'`, or no reply (`'stall'`).
   *
   * To refuse only some with `times`, `after` or `probability`, use `'reset'`.
   */
  readonly how?: 'refuse' | 'reset' | 'stall';
}

/** A connection that a fault rejected. */
export interface RefusedConnectionOf<Node> {
  readonly atMs: number;
  readonly node: Node;
  /** The client's `ip:port`. */
  readonly address: string;
}

/** A command or reply that a fault is holding. */
export interface HeldCallOf<Node, Done = void> {
  readonly call: CommandCallOf<Node>;
  /** Releases it, after everything held before it on the same connection. */
  release(): Done;
}
