/** What a command is: the one declaration from which arity checks, key extraction, COMMAND, COMMAND DOCS, ACL categories and the support table come. */

import type { ReleaseTrait, Since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Reply } from '../resp/reply.js';
import type { CommandFacts } from './command-facts.js';
import type { CommandContext, NodeContext } from './context.js';
import type { MigrationTarget } from './generic/migration-link.js';
import type { CommandTraits, KnownCommand } from './known-command.js';

/** @param argv the whole command, name first (for a subcommand the container's name is argv[0]). */
export type CommandHandler = (context: CommandContext, argv: readonly ByteString[]) => Reply;

export type CommandVariant = readonly [
  where: ReleaseTrait,
  differs: Partial<Omit<Command, 'variants' | 'subcommands' | 'name' | 'since'>> & {
    readonly since?: string;
  },
];

export interface Command extends CommandFacts {
  readonly subcommands?: readonly Command[];
  /** What differs in some releases, e.g. other flags or key specs: `[[until('7.2'), { arity: -4 }]]`; all that hold count. */
  readonly variants?: readonly CommandVariant[];
  /** The command's traits for these arguments, where they differ from its flags; otherwise null. */
  readonly traitsOf?: (
    node: NodeContext,
    command: KnownCommand,
    argv: readonly ByteString[],
  ) => CommandTraits | null;
  /** For MIGRATE: the node that the command is going to wait for; null if it has nothing to send. */
  readonly targetOf?: (
    node: NodeContext,
    dbIndex: number,
    argv: readonly ByteString[],
  ) => MigrationTarget | null;
  /** Where an argument may be longer than a JavaScript string; the handler reads it with `bulkAt`. */
  readonly takesLongAt?: (position: number) => boolean;
  /** Missing only in a container whose bare form is an arity error. */
  readonly run?: CommandHandler;
}

/** A folder of commands/: everything one group brings. */
export type CommandGroupTable = readonly Command[];

/** Commands that are declared when one of them is asked for. */
export interface LazyCommands {
  /** In lower case, separated by spaces. */
  readonly names: string;
  /** Older releases never load the group. */
  readonly since?: Since;
  readonly load: () => CommandGroupTable;
}
