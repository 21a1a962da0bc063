/** The command table of a node: the commands of its release and of its modules. */

import { COMMAND_GROUPS } from '../commands/groups.js';
import { CommandTable } from '../commands/table.js';
import type { ConfigLine } from '../config/config.js';
import { ConfigError } from '../config/config-error.js';
import type { RedisVersion } from '../releases/releases.js';
import { type ModuleName, modulesOf } from './index.js';

const tables = new Map<string, CommandTable>();

/**
 * Nodes with the same version and modules share one table, unless they rename commands.
 * @throws ConfigError for a `rename-command` that a server would not start with.
 */
export function commandTableOf(
  version: RedisVersion,
  renamedCommands: readonly ConfigLine[] = [],
  moduleNames: readonly ModuleName[] = [],
): CommandTable {
  const key = `${version} ${moduleNames}`;
  let table = tables.get(key);
  if (table === undefined) {
    table = new CommandTable(version, COMMAND_GROUPS, modulesOf(version, moduleNames));
    tables.set(key, table);
  }
  return withRenames(table, renamedCommands);
}

/** Applies `rename-command` lines. @throws ConfigError */
export function withRenames(table: CommandTable, renamedCommands: readonly ConfigLine[]): CommandTable {
  if (renamedCommands.length === 0) return table;
  const renames = renamedCommands.map(({ args }) => [args[0] ?? '', args[1] ?? ''] as const);
  return table.renamed(renames, (index, reason) => {
    const line = renamedCommands[index];
    throw new ConfigError(reason, line?.number, line?.text);
  });
}
