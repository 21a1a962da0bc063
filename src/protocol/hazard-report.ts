/** Filters and prints cluster hazards, for the matcher and the command line. */

import { checkOptions, escaped, invalid, show } from '../base/arguments.js';
import type { AcceptedHazard, ClusterHazard } from './types/hazards.js';
import { HAZARD_KINDS } from './types/hazards.js';

/** @returns a filter that keeps the hazards which are not accepted. @throws RedisTestClusterError INVALID_ARGUMENT */
export function unaccepted(
  call: string,
  accept: readonly AcceptedHazard[],
): (hazard: ClusterHazard) => boolean {
  if (!Array.isArray(accept)) invalid(call, `accept must be an array, got ${show(accept)}`);
  const rules = accept.map((given: AcceptedHazard) => {
    const rule: Exclude<AcceptedHazard, string> = typeof given === 'string' ? { kind: given } : given;
    // An entry of clusterHazards() can be passed as it is.
    checkOptions(call, rule, ['kind', 'command', 'count', 'keys', 'remedy']);
    const { kind, command } = rule;
    if (kind !== undefined && !HAZARD_KINDS.includes(kind))
      invalid(call, `unknown kind ${show(kind)}. Valid kinds: ${HAZARD_KINDS.join(', ')}.`);
    if (typeof (command ?? kind) !== 'string')
      invalid(call, `an accepted hazard needs a kind or a command, got ${show(given)}`);
    return { kind, command: command?.toUpperCase() };
  });
  return ({ kind, command }) =>
    !rules.some((rule) => (rule.kind ?? kind) === kind && (rule.command ?? command) === command);
}

/** One row per hazard, with its remedy on the line below. */
export function hazardTable(hazards: readonly ClusterHazard[]): string {
  const width = Math.max('COMMAND'.length, ...hazards.map(({ command }) => command.length));
  const row = (kind: string, command: string, count: string, keys: string): string =>
    `${kind.padEnd(14)}  ${command.padEnd(width)}  ${count.padStart(7)}  ${keys}`.trimEnd();
  return [
    row('KIND', 'COMMAND', 'COUNT', 'EXAMPLE KEYS'),
    ...hazards.flatMap(({ kind, command, count, keys, remedy }) => [
      row(kind, command, String(count), keys.map((key) => escaped(key)).join(', ')),
      `  ${escaped(remedy)}`,
    ]),
  ].join('\n');
}
