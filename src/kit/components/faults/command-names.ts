/** Validates and normalizes the command names in filters. */

import { describeValue, didYouMean, throwInvalidArgument } from '../../../base/arguments.js';
import type { Command } from '../../../server/commands/command.js';
import { COMMAND_GROUPS } from '../../../server/commands/groups.js';
import { type ModuleName, modulesOf } from '../../../server/modules/index.js';
import { DEFAULT_VERSION, REDIS_VERSIONS } from '../../../server/releases/releases.js';
import { sentinelCommandNames } from '../../../server/sentinel/commands/names.js';
import { displayCommandName } from './command-call.js';

/** The commands of all releases, by the names that the command table gives them: `get`, `cluster|slots`. */
let declared: ReadonlyMap<string, Command> | null = null;

/**
 * Validates a command name from a filter, and returns it as the command table has it: `cluster|slots`.
 * @param given `GET`, `cluster slots` or `cluster|slots`.
 * @param modules the modules that the nodes have loaded. A real server may have others.
 * @param takesAny whether to accept unknown commands, because the test itself answers them.
 * @throws RedisTestClusterError INVALID_ARGUMENT for an unknown command.
 */
export function normalizeCommandName(
  call: string,
  given: string,
  modules: readonly ModuleName[],
  takesAny = false,
): string {
  if (given.trim() === '')
    throwInvalidArgument(
      call,
      `command must be a name such as 'GET' or 'CLUSTER SLOTS', or an array of names, got ${describeValue(given)}`,
    );
  const name = given.trim().toLowerCase().replace(/\s+/, '|');
  const known = commands();
  if (takesAny || known.has(name)) return name;
  const names = name.startsWith('sentinel') ? sentinelCommandNames() : [...known.keys()];
  if (names.includes(name)) return name;
  // The names of module commands contain a dot.
  if (name.includes('.')) return checkedModuleCommand(call, given, name, modules);
  const container = known.get(name.split('|')[0] as string);
  if (container !== undefined && container.subcommands === undefined)
    throwInvalidArgument(
      call,
      `command takes only the name; use key or match to filter by arguments: ${describeValue(given)}`,
    );
  const meant = didYouMean(given.trim().replace(/\s+|\|/, ' '), names.map(displayCommandName));
  return throwInvalidArgument(call, `there is no command ${describeValue(given)}${meant}`);
}

function checkedModuleCommand(
  call: string,
  given: string,
  name: string,
  modules: readonly ModuleName[],
): string {
  const prefix = name.slice(0, name.indexOf('.') + 1);
  const family = modulesOf(DEFAULT_VERSION, modules)
    .flatMap(({ commandNames }) => commandNames.split(' '))
    .filter((one) => one.startsWith(prefix));
  if (family.length === 0 || family.includes(name.split('|')[0] as string)) return name;
  return throwInvalidArgument(
    call,
    `there is no command ${describeValue(given)}${didYouMean(given.trim(), family.map(displayCommandName))}`,
  );
}

/** True when no command of that name has keys. */
export function isKeyless(name: string): boolean {
  const command = commands().get(name);
  return command !== undefined && !mayHaveKeys(command);
}

function mayHaveKeys(command: Command): boolean {
  const { keySpecs = [], keyPositions, channelPositions, subcommands = [] } = command;
  const ownKeys = keySpecs.length > 0 || keyPositions !== undefined || channelPositions !== undefined;
  return ownKeys || subcommands.some(mayHaveKeys);
}

function commands(): ReadonlyMap<string, Command> {
  if (declared !== null) return declared;
  const all = new Map<string, Command>();
  const builtIn = REDIS_VERSIONS.flatMap((version) => modulesOf(version));
  const groups = [...COMMAND_GROUPS.map(({ load }) => load()), ...builtIn.map(({ load }) => load().commands)];
  for (const command of groups.flat()) {
    all.set(command.name, command);
    for (const subcommand of command.subcommands ?? [])
      all.set(`${command.name}|${subcommand.name}`, subcommand);
  }
  declared = all;
  return all;
}
