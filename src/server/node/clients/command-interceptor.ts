/**
 * The interceptor through which the test kit sees each client command, and decides what happens to it and to its reply.
 * Injected faults use it.
 */

import type { GeneratedStreamIds } from '../../commands/context.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { QueuedCommand, Session } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';

/** `close` is an orderly close, `reset` a TCP reset, and `stall` leaves the connection open and silent. */
export type DisconnectMode = 'close' | 'reset' | 'stall';

export type ReplyAction =
  /** Send the reply with a mark that fault rules can match. */
  | { readonly kind: 'mark'; readonly mark: object }
  /** Send the reply's first bytes, then end the connection. */
  | { readonly kind: 'cut'; readonly bytes: number; readonly ending: DisconnectMode }
  /** End the connection in place of the write that has the reply. The rest of its MULTI or pipeline still runs. */
  | { readonly kind: 'lost'; readonly ending: DisconnectMode }
  /** Send the reply, then end the connection. */
  | { readonly kind: 'last'; readonly ending: DisconnectMode };

export type CommandAction =
  /** Send this reply instead of running the command. */
  | { readonly kind: 'answer'; readonly reply: Reply }
  /** Postpone the command until `resume` is called, inside the node's handle(). */
  | { readonly kind: 'wait'; start(resume: () => void): void }
  /** End the connection without running or answering the command. */
  | { readonly kind: 'end'; readonly how: DisconnectMode }
  | { readonly kind: 'run'; readonly reply: ReplyAction };

/** A command that a client's script is about to run. */
export interface ScriptCommand extends QueuedCommand {
  readonly script: QueuedCommand;
  /** False for a script with the flag no-cluster. */
  readonly runsInCluster: boolean;
  /** Whether a cluster would keep this script from using the slot. */
  isRefused(slot: number): boolean;
}

/** An event that affects the whole dataset or whole slots. */
export type DatasetChange =
  /** `saved`: the dataset was written as this RDB file. `synced`: it was replaced by this snapshot of the master. */
  | { readonly kind: 'saved' | 'synced'; readonly rdb: Uint8Array }
  /** The dataset is about to be replaced by a snapshot of the master. */
  | { readonly kind: 'syncing' }
  /** The node is about to lose the keys of these slots, which another master has taken. */
  | { readonly kind: 'slots-lost'; readonly slots: readonly number[]; readonly ownerId: string }
  /** CLUSTER SETSLOT has been applied to this slot on the node, or its migration has a new target. */
  | { readonly kind: 'slot-set'; readonly slot: number }
  /** The node has stopped replicating. */
  | { readonly kind: 'promoted' };

/** How a command that changed data ended. */
export interface WriteOutcome {
  /** The reply: an error if a script failed after writing, and null if a script has yielded. */
  readonly reply: Reply;
  /** Whether the command added a key. */
  readonly created: boolean;
}

export interface CommandInterceptor {
  readonly streamIds?: GeneratedStreamIds;
  readonly onScriptCall?: ((call: ScriptCommand) => void) | undefined;
  /** Called before a client's command is processed. @returns null to run it normally. */
  onCommand(session: Session, argv: readonly ByteString[]): CommandAction | null;
  /** Called with the reply to a command that onCommand() saw. A RawReply may hold only the reply's start. */
  onReply(argv: readonly ByteString[], reply: Reply): void;
  /** Called for an error reply to a client, unless it was already counted inside a script. */
  onErrorReply(session: Session, error: ErrorReply): void;
  /** A client's connection ended. */
  onClosed(session: Session): void;
  /** The node's process is ending, and has not closed the connections of these clients yet. */
  onStopping?(sessions: readonly Session[]): void;
  /** A command of a client, of its script or of the test kit changed data. */
  onWrite(session: Session, command: KnownCommand, argv: readonly ByteString[], outcome: WriteOutcome): void;
  onDataset?(change: DatasetChange): void;
}

export interface CommandActionHost {
  run(session: InterceptedSession, argv: readonly ByteString[]): void;
  refuse(session: InterceptedSession, argv: readonly ByteString[], error: ErrorReply): void;
}

export interface InterceptedSession extends Session {
  postponed: readonly ByteString[] | null;
  /** The last command shown to the interceptor, which does not see it again if it is dispatched again. */
  admitted: readonly ByteString[] | null;
  isHeld: boolean;
  reply(reply: Reply): void;
  endCommand(wasAsking: boolean): void;
  resume(): void;
  endWith(how: DisconnectMode): void;
  runUnder(fate: ReplyAction, run: () => void): void;
}

export function applyCommandAction(
  host: CommandActionHost,
  session: InterceptedSession,
  argv: readonly ByteString[],
  fate: CommandAction,
): void {
  switch (fate.kind) {
    case 'run':
      session.runUnder(fate.reply, () => host.run(session, argv));
      return;
    case 'end':
      if (fate.how === 'stall') session.postponed = argv;
      session.endWith(fate.how);
      return;
    case 'wait':
      session.postponed = argv;
      session.isHeld = true;
      session.block({ kind: 'pause', timeoutAtMs: 0, onTimeout: () => null });
      fate.start(() => {
        if (session.postponed === argv && session.blocked !== null) session.resume();
      });
      return;
    case 'answer':
      if (fate.reply instanceof ErrorReply) {
        host.refuse(session, argv, fate.reply);
        return;
      }
      session.reply(fate.reply);
      session.endCommand(false);
  }
}
