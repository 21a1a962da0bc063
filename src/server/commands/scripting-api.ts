/** The interface through which commands reach a node's script runner. */
import type { ByteString } from '../resp/byte-string.js';
import type { ErrorReply, Reply } from '../resp/reply.js';
import type { EffectiveCommandFlags, KnownCommand } from './known-command.js';

export interface RunningScriptInfo {
  readonly kind: 'eval' | 'function';
  /** The script's SHA1, or the function's name. */
  readonly name: ByteString;
  /** The command that started the script. */
  readonly argv: readonly ByteString[];
  readonly elapsedMs: number;
}

/** @typeParam Context the context of the calling command. */
export interface ScriptingApi<Context> {
  /** EVAL, EVALSHA and their read-only forms. @param bySha argv[1] is a SHA1. */
  evaluate(context: Context, argv: readonly ByteString[], bySha: boolean): Reply;
  /** The command's traits according to the script's flags; null if it declares none, or is unknown or invalid. */
  traitsOf(command: KnownCommand, argv: readonly ByteString[], bySha: boolean): EffectiveCommandFlags | null;
  /** SCRIPT LOAD. @returns the SHA1. */
  load(script: ByteString): ByteString | ErrorReply;
  has(sha: ByteString): boolean;
  /** Returns null if the script is not cached. */
  sourceOf(sha: ByteString): ByteString | null;
  /** SCRIPT FLUSH: drops the cached scripts and the state that they left behind. */
  flush(): void;
  kill(kind: 'eval' | 'function'): Reply;
  /** The script or function that runs now. */
  readonly running: RunningScriptInfo | null;
  /** The BUSY error while a script runs too long; otherwise null. */
  readonly busyError: ErrorReply | null;
  /** For INFO: the number and size of cached scripts, and the size of the interpreter's state. */
  readonly scriptCount: number;
  readonly scriptBytes: number;
  readonly stateBytes: number;
}
