/** The view of a command for code that does not run it: ACL rules, routing, MONITOR and transaction queues. */

import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import type { AclCategory, CommandFlag, CommandMetadata, KeySpec } from './command-metadata.js';
import type { KnownModule } from './known-module.js';

/** The flags that a node checks before it runs a command. A script's own flags can override them. */
export interface EffectiveCommandFlags {
  readonly isWrite: boolean;
  readonly isReadonly: boolean;
  readonly mayReplicate: boolean;
  readonly flags: ReadonlySet<CommandFlag>;
}

export interface KnownCommand extends EffectiveCommandFlags {
  readonly declaration: CommandMetadata;
  readonly version: RedisVersion;
  /** The `since` that COMMAND DOCS reports, for the node's family (Redis or Valkey). */
  readonly since: string;
  /** Such as `get` or `cluster|meet`. */
  readonly fullName: string;
  readonly parent: KnownCommand | null;
  readonly module: KnownModule | undefined;
  readonly arity: number;
  readonly aclCategories: ReadonlySet<AclCategory>;
  readonly keySpecs: readonly KeySpec[];
  /** By lower-case name; empty unless this is a container command. */
  readonly subcommands: ReadonlyMap<string, KnownCommand>;
  readonly isProtected: boolean;
  readonly needsNoAuth: boolean;
  /** Whether routing has to look for keys in the arguments. */
  readonly mayHaveKeys: boolean;
  /**
   * Keys are at argv[firstKey], then every `keyStep` up to `lastKey` (from the end if negative). 0 if the keys are not at fixed
   * positions.
   */
  readonly firstKey: number;
  readonly lastKey: number;
  readonly keyStep: number;
  /** True when `count` arguments (the name included) fit the arity. */
  acceptsArgumentCount(count: number): boolean;
  /** Positions in argv of the keys (or shard channels) for routing. Malformed arguments may give none. */
  keyPositions(argv: readonly ByteString[]): readonly number[];
}

/** All commands of a node, after rename-command. */
export interface KnownCommands {
  readonly version: RedisVersion;
  readonly modules: readonly KnownModule[];
  /** The same commands before rename-command. */
  readonly original: KnownCommands;
  /** By lower-case name, in the order of declaration. */
  readonly commands: ReadonlyMap<string, KnownCommand>;
  /** Looks up a command, ignoring case. Does not resolve subcommands. */
  get(name: ByteString): KnownCommand | undefined;
  /**
   * The command or subcommand that argv calls; undefined if it is unknown. Before 7.0, a wrong subcommand gives its
   * container.
   */
  resolve(argv: readonly ByteString[]): KnownCommand | undefined;
}
