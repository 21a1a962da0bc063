/** The interface through which commands reach a node's function libraries. */
import type { ByteString } from '../resp/byte-string.js';
import type { ErrorReply, Reply } from '../resp/reply.js';
import type { EffectiveCommandFlags, KnownCommand } from './known-command.js';

export interface FunctionDescription {
  readonly name: ByteString;
  readonly description: ByteString | null;
  readonly flags: ReadonlySet<string>;
}

export interface LibraryDescription {
  readonly name: ByteString;
  readonly code: ByteString;
  readonly functions: ReadonlyMap<ByteString, FunctionDescription>;
}

export type RestorePolicy = 'flush' | 'append' | 'replace';

/** @typeParam Context the context of the calling command. */
export interface FunctionsApi<Context> {
  /** FCALL and FCALL_RO. */
  call(context: Context, argv: readonly ByteString[]): Reply;
  /** The command's traits according to the called function's flags; null if there is no such function. */
  traitsOf(command: KnownCommand, argv: readonly ByteString[]): EffectiveCommandFlags | null;
  /**
   * FUNCTION LOAD.
   * @param isObeyed the command comes from the master, AOF or a slot migration, so it has no time limit.
   * @returns the library's name.
   */
  load(code: ByteString, replaces: boolean, isObeyed: boolean): ByteString | ErrorReply;
  /** @returns false if there is no such library. */
  delete(name: ByteString): boolean;
  flush(): void;
  /** The payload of FUNCTION DUMP. */
  dump(): ByteString;
  /** @returns what is wrong with the payload, or null. */
  restore(payload: ByteString, policy: RestorePolicy): ErrorReply | null;
  readonly libraries: Iterable<LibraryDescription>;
  readonly libraryCount: number;
  readonly functionCount: number;
  /** For INFO: bytes of the libraries, and of the interpreter's state. */
  readonly libraryBytes: number;
  readonly stateBytes: number;
}
