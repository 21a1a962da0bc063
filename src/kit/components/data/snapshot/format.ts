/** The JSON form of a snapshot, and the check of one that a user passes in. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { describeValue, throwInvalidArgument } from '../../../../base/arguments.js';
import { SLOT_COUNT } from '../../../../server/cluster/constants.js';

export type SavedKey = ClusterSnapshot['keys'][number];

export const FORMAT = 'redis-test-cluster snapshot 3';
const READABLE_FORMATS: readonly unknown[] = [
  'redis-test-cluster snapshot 1',
  'redis-test-cluster snapshot 2',
  FORMAT,
];

/**
 * Throws INVALID_ARGUMENT for a restore() that has not changed anything yet.
 * @param advice whole sentences that end the message, with a space before them.
 */
export function refuseRestore(reason: string, advice = ''): never {
  return throwInvalidArgument('restore()', `${reason}. Nothing was changed.${advice}`);
}

/** The advice for a snapshot with keys in a database that the nodes lack. It names the lowest one in use. */
export function missingDatabaseAdvice({ keys }: ClusterSnapshot): string {
  const db = keys.reduce(
    (lowest, [, , , details]) => Math.min(lowest, details?.db ?? 0),
    Number.POSITIVE_INFINITY,
  );
  return ` To take only one database of a dump, as database 0, use readSnapshot(file, { fromDb: ${db} }).`;
}

/** Checks the structure of a snapshot. Payloads are checked when they are decoded. */
export function checkSnapshot(
  saved: ClusterSnapshot,
  refuse: (reason: string) => never = refuseRestore,
): void {
  const format: unknown = saved?.format;
  if (!READABLE_FORMATS.includes(format))
    refuse(
      typeof format === 'string' && format.startsWith('redis-test-cluster snapshot ')
        ? `the format ${describeValue(format)} needs a newer version of redis-test-cluster`
        : `saved must be the result of snapshot(), or JSON.parse() of its file, but its format is ${describeValue(format)}`,
    );
  const { keys, functions, masterFunctions = [], definitions = [] } = saved;
  if (!Array.isArray(keys)) refuse(`keys must be an array, got ${describeValue(keys)}`);
  const damaged = keys.findIndex((entry) => !isSavedKey(entry));
  if (damaged !== -1)
    refuse(`keys[${damaged}] must be [name in base64, value in base64, TTL in milliseconds or null]`);
  if (functions !== null && typeof functions !== 'string')
    refuse(`functions must be a string or null, got ${describeValue(functions)}`);
  if (!Array.isArray(masterFunctions) || !masterFunctions.every(isMasterFunctions))
    refuse('masterFunctions must be an array of { slots, functions }');
  if (!Array.isArray(definitions) || !definitions.every(isCommand))
    refuse('definitions must be an array of commands, each an array of arguments in base64');
}

function isCommand(entry: unknown): boolean {
  return Array.isArray(entry) && entry.length > 2 && entry.every((argument) => typeof argument === 'string');
}

function isSavedKey(entry: SavedKey): boolean {
  if (!Array.isArray(entry)) return false;
  const details = entry[3];
  return (
    typeof entry[0] === 'string' &&
    typeof entry[1] === 'string' &&
    (entry[2] === null || Number.isInteger(entry[2])) &&
    (details === undefined ||
      (details !== null &&
        typeof details === 'object' &&
        isCount(details.db ?? 0) &&
        Number.isSafeInteger(details.atMs ?? 0)))
  );
}

function isMasterFunctions(
  entry: { readonly slots?: unknown; readonly functions?: unknown } | null,
): boolean {
  const isRange = (range: unknown): boolean =>
    Array.isArray(range) && range.length === 2 && range.every((slot) => isCount(slot) && slot < SLOT_COUNT);
  return typeof entry?.functions === 'string' && Array.isArray(entry.slots) && entry.slots.every(isRange);
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
