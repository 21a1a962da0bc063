/** Faults on the connections of clients: what they are, and their handles. */
import type { Ending } from '../../node/clients/client-gate.js';
import type { CommandReply } from '../nodes/command-client.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall } from './command-call.js';
import type { ErrorWord } from './error-words.js';
import { Fault } from './fault.js';
import type { Delay } from './link-faults.js';

/**
 * Where a fault strikes: `'command'`: the command is not executed (yet); `'reply'`: it was executed, and its reply is
 * what suffers.
 */
export type StrikesAt = 'command' | 'reply';

/** What an injected fault does. Exactly one of these. */
export type ClientFaultSpec = WireFaultSpec | RedirectSpec<TestNode> | HandlerSpec;

/** Redirections that a test makes up. `Node` is a node of the cluster. */
export type RedirectSpec<Node> =
  | (ToldSlot & {
      /**
       * Not executed; answered with MOVED to this place: a node, or any `host:port`.
       * @example
       * cluster.inject({ moved: cluster.masters[1] }, { command: 'GET', times: 1 });
       */
      readonly moved: Node | string;
    })
  | (ToldSlot & {
      /**
       * Not executed; answered with ASK to this place: a node, or any `host:port`.
       * @example
       * cluster.inject({ ask: '10.0.0.1:7000' }, { key: 'cart', times: 1 });
       */
      readonly ask: Node | string;
    });

interface ToldSlot {
  /** The hash slot that the redirection names. Default: that of the first key. */
  readonly slot?: number;
}

interface HandlerSpec {
  /**
   * Answers itself, or returns undefined to let the command go its way.
   * @example
   * cluster.inject({ handler: ({ keys }) => (keys[0] === 'a' ? { status: 'QUEUED' } : undefined) });
   */
  readonly handler: CommandHandler;
}

interface EndingSpec {
  /** How the connection ends: `'close'` (FIN, default) or `'reset'` (RST). */
  readonly ending?: Ending;
}

/** Faults that name no node and have no function: they can come from another process as they are. */
export type WireFaultSpec =
  | {
      /**
       * Not executed; answered with this error: a word for Redis's own text, or any text.
       * @example
       * cluster.inject({ error: 'LOADING' }, { command: 'GET', times: 3 });
       * cluster.inject({ error: 'ERR no' });
       */
      readonly error: ErrorWord | (string & {});
    }
  | {
      /**
       * The reply comes so much later, and with it all that follows on the connection.
       * @example
       * cluster.inject({ delay: '200ms' });
       * cluster.inject({ delay: { min: 5, max: 50 } }, { command: 'GET' });
       */
      readonly delay: Delay;
      /** What is late: `'reply'` (default; the command is executed at once), or `'command'` with its execution. */
      readonly at?: StrikesAt;
      /** `'virtual'` (default): by the cluster's time, which advance() moves. `'real'`: by the clock on the wall. */
      readonly clock?: 'virtual' | 'real';
    }
  | {
      /**
       * The command (not executed yet) or its reply waits until it is released, and with it all that follows on the connection.
       * @example
       * const held = cluster.inject({ hold: 'reply' }, { command: 'INCR', times: 1 });
       * await held.whenHit();
       * held.release();
       */
      readonly hold: StrikesAt;
    }
  | {
      /**
       * The connection is reset (RST): before the `'command'` is executed, or in place of its `'reply'`.
       * @example
       * cluster.inject({ reset: 'reply' }, { command: 'SET', times: 1 });
       */
      readonly reset: StrikesAt;
    }
  | {
      /** The connection is closed in order (FIN): before the `'command'` is executed, or in place of its `'reply'`. */
      readonly close: StrikesAt;
    }
  | {
      /** The connection stays open and nothing is read or answered on it any more: the `'command'` or its `'reply'` is lost. */
      readonly stall: StrikesAt;
    }
  | (EndingSpec & {
      /**
       * Executed; only the first so many bytes of the reply leave, then the connection ends.
       * @example
       * cluster.inject({ truncate: 3 }, { command: 'GET', times: 1 });
       */
      readonly truncate: number;
    })
  | (EndingSpec & {
      /**
       * The connection ends right after its n-th reply from now on.
       * @example
       * cluster.inject({ closeAfterReplies: 5, ending: 'reset' });
       */
      readonly closeAfterReplies: number;
    });

/** What a handler answers: see `ClientFaultSpec.handler`. Text is a bulk string; a status is `{ status: 'OK' }`. */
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

/** Gets a command; what it returns is the reply, undefined lets it pass. It runs in the middle of the node's work: it must not call the cluster. */
export type CommandHandler = (call: CommandCall) => HandlerReply | undefined;

/** A command or a reply that a fault holds. */
export interface HeldCall {
  readonly call: CommandCall;
  /** Lets it go on, after what is held before it on the same connection. */
  release(): void;
}

/** A fault on clients: counts and lists the commands that it hit. */
export class ClientFault extends Fault<CommandCall> {
  /** Set by who makes it. */
  holding: () => readonly HeldCall[] = () => [];

  /** What it holds now, oldest first. */
  get held(): readonly HeldCall[] {
    return this.holding();
  }

  /** Lets go what it holds, and holds nothing more: the same as dispose(). */
  release(): void {
    this.dispose();
  }
}

/** A connection that was not let in. */
export interface RefusedConnection {
  readonly atMs: number;
  readonly node: TestNode;
  /** `ip:port` of the client's end. */
  readonly address: string;
}
