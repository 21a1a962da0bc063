/** The names of SENTINEL and its subcommands in all releases, for code that otherwise needs nothing of Sentinel mode. */
import { sentinelCommand } from './sentinel.js';

/** Lists the names as a command table has them, such as `sentinel|masters`. */
export function sentinelCommandNames(): string[] {
  const { name, subcommands = [] } = sentinelCommand;
  return [name, ...subcommands.map((one) => `${name}|${one.name}`)];
}
