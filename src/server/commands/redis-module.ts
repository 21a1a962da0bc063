/** What a node needs to know about a module. The modules are listed in modules/index.ts. */
import type { ConfigurableModule } from '../config/directives.js';
import type { ModuleType } from '../keyspace/values/module-value.js';
import type { CommandGroupTable } from './command.js';
import type { NodeContext } from './context.js';
import type { KnownModule } from './known-module.js';
import type { DefinitionCommand } from './modules-api.js';
import type { InfoSection } from './server/info/section.js';

/** The summary of a module command that is declared only to return an error. */
export const UNSUPPORTED_COMMAND_SUMMARY = 'Not supported: it needs a real server.';

/** Restores what a module keeps outside of keys, such as a search index, from saved commands such as FT.CREATE. */
export interface ModuleDefinitions {
  /** The name of a replicated command that passes its arguments, such as a whole FT.CREATE, to `restore`. */
  readonly restoreCommand: string;
  problemWith(node: NodeContext, definition: DefinitionCommand): string | null;
  /**
   * Applies a saved command, such as FT.CREATE, to this node only, unless it has taken effect already. Keys are loaded
   * afterwards.
   */
  restore(node: NodeContext, definition: DefinitionCommand): void;
}

/** The module's code, which is loaded on demand. */
export interface ModuleCode {
  /** Module commands have `group: 'module'`, the flag `module`, and no implicit ACL categories. */
  readonly commands: CommandGroupTable;
  readonly types: readonly ModuleType[];
  /** For COMMAND DOCS, by lower-case command name, in the notation of arguments/notation.ts. */
  readonly argumentDocs: Readonly<Record<string, string>>;
  readonly definitions?: ModuleDefinitions;
}

export interface RedisModule extends KnownModule, ConfigurableModule {
  readonly load: () => ModuleCode;
  /** The module's INFO sections by title. Each title starts with the module's name. */
  readonly infoSections?: Readonly<Record<string, InfoSection>>;
}
