/** Filters and prints cluster hazards, for the matcher and the command line. */

import * as v from 'valibot';
import { escapeControlCharacters } from '../base/arguments.js';
import { checkValue } from './check-value.js';
import { list, nullish, oneOf, optional, text, withMetadata } from './schema.js';
import { type AcceptedHazard, type ClusterHazard, HAZARD_KINDS } from './types/hazards.js';

function acceptedHazard() {
  const kind = oneOf(...HAZARD_KINDS);
  // An entry of clusterHazards() can be passed as it is.
  const ignored = optional(v.unknown());
  const rule = v.pipe(
    v.strictObject({
      kind: optional(kind),
      command: nullish(text()),
      count: ignored,
      keys: ignored,
      remedy: ignored,
      advice: ignored,
    }),
    v.check((given) => (given.command ?? given.kind) !== undefined),
  );
  return v.union([kind, withMetadata(rule, { expects: 'an object with a kind or a command' })]);
}

/** @returns a filter that keeps the hazards which are not accepted. @throws RedisTestClusterError INVALID_ARGUMENT */
export function unacceptedHazardFilter(
  call: string,
  accept: readonly AcceptedHazard[],
): (hazard: ClusterHazard) => boolean {
  checkValue(call, list(acceptedHazard()), accept, 'accept');
  const rules = accept.map(
    (given): Exclude<AcceptedHazard, string> => (typeof given === 'string' ? { kind: given } : given),
  );
  return ({ kind, command }) =>
    !rules.some(
      (rule) => (rule.kind ?? kind) === kind && (rule.command?.toUpperCase() ?? command) === command,
    );
}

/** One row per hazard, with its remedy on the line below. */
export function hazardTable(hazards: readonly ClusterHazard[]): string {
  const width = Math.max('COMMAND'.length, ...hazards.map(({ command }) => command.length));
  const row = (kind: string, command: string, count: string, keys: string): string =>
    `${kind.padEnd(14)}  ${command.padEnd(width)}  ${count.padStart(7)}  ${keys}`.trimEnd();
  return [
    row('KIND', 'COMMAND', 'COUNT', 'EXAMPLE KEYS'),
    ...hazards.flatMap(({ kind, command, count, keys, remedy }) => [
      row(kind, command, String(count), keys.map((key) => escapeControlCharacters(key)).join(', ')),
      `  ${escapeControlCharacters(remedy)}`,
    ]),
  ].join('\n');
}
