/** Which databases a command works on, for users that may not use all (get_dbid_args of Valkey's commands). */
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import { hasKeys } from '../key-references.js';
import type { KnownCommand } from '../known-command.js';
import type { Selector } from './selector.js';

/** The positions of database arguments, by command. */
const NAMED: Readonly<Record<string, (argv: readonly ByteString[]) => readonly number[]>> = {
  select: () => [1],
  swapdb: () => [1, 2],
  move: () => [2],
  copy: (argv) =>
    argv.flatMap((arg, at) => (at > 2 && toLowerAscii(asCString(arg)) === 'db' ? [at + 1] : [])),
};

/** Commands that affect all databases. */
const ON_ALL: ReadonlySet<string> = new Set([
  'flushall',
  'cluster|flushslot',
  'cluster|migrateslots',
  'cluster|cancelslotmigrations',
]);

/**
 * @param current the selected database.
 * @param count how many databases the node has.
 * @returns the argv position of the first denied database, 0 if no argument names it, or null if none is denied.
 */
export function deniedDatabase(
  { databases }: Selector,
  command: KnownCommand,
  argv: readonly ByteString[],
  current: number,
  count: number,
): number | null {
  if (databases === null) return null;
  const named = NAMED[command.fullName];
  if (named !== undefined) {
    const positions = named(argv);
    // An invalid database index is refused by the command itself.
    const denied = positions.every((position) => isDatabase(argv[position], count))
      ? positions.find((position) => !databases.includes(Number(argv[position])))
      : undefined;
    if (denied !== undefined) return denied;
    return hasKeys(command) && !databases.includes(current) ? 0 : null;
  }
  if (ON_ALL.has(command.fullName))
    return databases.filter((index) => index < count).length < count ? 0 : null;
  return usesData(command) && !databases.includes(current) ? 0 : null;
}

function isDatabase(text: ByteString | undefined, count: number): boolean {
  const index = text === undefined ? null : parseInteger(text);
  return index !== null && index >= 0 && index < count;
}

function usesData(command: KnownCommand): boolean {
  const { aclCategories } = command;
  return (
    aclCategories.has('keyspace') ||
    aclCategories.has('read') ||
    aclCategories.has('write') ||
    hasKeys(command)
  );
}
