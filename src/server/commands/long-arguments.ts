/**
 * Detects arguments too long for a JavaScript string (`resp/long-bytes.ts`), of which the handler would see
 * only the start.
 */
import type { LongArgv } from '../resp/long-bytes.js';
import type { KnownCommand } from './known-command.js';
import { declarationOf } from './table.js';

export function hasTooLongArgument(command: KnownCommand, { long }: LongArgv): boolean {
  if (long === undefined) return false;
  const { takesLongAt } = declarationOf(command);
  return takesLongAt === undefined || ![...long.keys()].every(takesLongAt);
}
