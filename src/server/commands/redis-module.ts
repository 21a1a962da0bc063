/** Everything that a node needs to know about a module. Each one is a folder in modules/ and a line in modules/index.ts. */
import type { ConfigurableModule } from '../config/directives.js';
import type { ModuleType } from '../keyspace/values/module-value.js';
import type { CommandGroupTable } from './command.js';
import type { NodeContext } from './context.js';
import type { KnownModule } from './known-module.js';
import type { Definition } from './modules-port.js';
import type { InfoSection } from './server/info/section.js';

/** Marks a command that a module knows only to refuse it by name. */
export const REFUSED_SUMMARY = 'Not supported: it needs a real server.';

/** Reads what `ModulePart.definitions` has saved. */
export interface ModuleDefinitions {
  /** The command that takes a definition as its arguments, calls `restore`, and is replicated. */
  readonly restoreCommand: string;
  problemWith(node: NodeContext, definition: Definition): string | null;
  /** Applies it to this node alone, unless it has it already. The keys follow. */
  restore(node: NodeContext, definition: Definition): void;
}

/** The part that is loaded with the first command or value of the module. */
export interface ModuleCode {
  /** With `group: 'module'` and the flag `module`. They have only the ACL categories that they declare. */
  readonly commands: CommandGroupTable;
  readonly types: readonly ModuleType[];
  /** For COMMAND DOCS, by lower-case command name, in the notation of arguments/notation.ts. */
  readonly argumentDocs: Readonly<Record<string, string>>;
  readonly definitions?: ModuleDefinitions;
}

export interface RedisModule extends KnownModule, ConfigurableModule {
  readonly load: () => ModuleCode;
  /** Its sections of INFO, by their titles, which start with the module's name. */
  readonly infoSections?: Readonly<Record<string, InfoSection>>;
}
