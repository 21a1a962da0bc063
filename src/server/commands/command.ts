/**
 * The declaration of a command. Arity checks, key extraction, COMMAND, COMMAND DOCS, ACL categories and the support table derive
 * from it.
 */

import type { ReleasePredicate, Since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Reply } from '../resp/reply.js';
import type { CommandMetadata } from './command-metadata.js';
import type { CommandContext, NodeContext } from './context.js';
import type { MigrationTarget } from './generic/migration-link.js';
import type { EffectiveCommandFlags, KnownCommand } from './known-command.js';

/** @param argv the whole command, name first (for a subcommand the container's name is argv[0]). */
export type CommandHandler = (context: CommandContext, argv: readonly ByteString[]) => Reply;

export type CommandVariant = readonly [
  where: ReleasePredicate,
  differs: Partial<Omit<Command, 'variants' | 'subcommands' | 'name' | 'since'>> & {
    readonly since?: string;
  },
];

export interface Command extends CommandMetadata {
  readonly subcommands?: readonly Command[];
  /** Overrides for some releases, e.g. `[[until('7.2'), { arity: -4 }]]`. All that match are applied. */
  readonly variants?: readonly CommandVariant[];
  /** The command's traits for these arguments, such as a script's own flags; null if the declared flags apply. */
  readonly traitsOf?: (
    node: NodeContext,
    command: KnownCommand,
    argv: readonly ByteString[],
  ) => EffectiveCommandFlags | null;
  /** For MIGRATE: the node that the command is going to wait for; null if it has nothing to send. */
  readonly targetOf?: (
    node: NodeContext,
    dbIndex: number,
    argv: readonly ByteString[],
  ) => MigrationTarget | null;
  /** Whether the argument at this position may exceed the length of a JavaScript string. The handler reads it with `bulkAt`. */
  readonly takesLongAt?: (position: number) => boolean;
  /** The handler. Absent only for a container command that needs a subcommand. */
  readonly run?: CommandHandler;
}

/** The commands of one group, usually a folder of commands/. */
export type CommandGroupTable = readonly Command[];

/** A command group that is loaded on first use. */
export interface LazyCommands {
  /** The command names, in lower case, separated by spaces. */
  readonly names: string;
  /** The first release that has the group. Older ones do not load it. */
  readonly since?: Since;
  readonly load: () => CommandGroupTable;
}
