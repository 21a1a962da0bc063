/** The keys that decide the routing of a command or a transaction. */

import type { RoutingRequest } from '../../cluster/slots/routing.js';
import { keywordAt } from '../../commands/keywords.js';
import type { QueuedCommand } from '../../commands/session.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseSafeInteger } from '../../resp/integer.js';

type RoutedKeys = Required<Pick<RoutingRequest, 'keys' | 'dbIndexes' | 'crossesDatabases'>>;

/** @param selected the database in which the first command runs. */
export function routedKeysOf(
  commands: readonly QueuedCommand[],
  selected: number,
  databaseCount: number,
): RoutedKeys {
  const keys: ByteString[] = [];
  const dbIndexes: number[] = [];
  let dbIndex = selected;
  let crossesDatabases = false;
  for (const { command, argv } of commands) {
    if (command.fullName === 'select') {
      const wanted = parseSafeInteger(argv[1] ?? '') ?? -1;
      if (wanted >= 0 && wanted < databaseCount) dbIndex = wanted;
    }
    crossesDatabases ||=
      command.fullName === 'move' || (command.fullName === 'copy' && copiesOutOf(dbIndex, argv));
    for (const position of command.keyPositions(argv)) {
      keys.push(argv[position] as ByteString);
      dbIndexes.push(dbIndex);
    }
  }
  return { keys, dbIndexes, crossesDatabases };
}

function copiesOutOf(dbIndex: number, [, , , ...options]: readonly ByteString[]): boolean {
  return options.some((value, at) => keywordAt(options, at - 1) === 'db' && value !== String(dbIndex));
}
