/** Compares the uses of two starts. A worker that is dead before the outage has no use, so no drill would miss it. */

import type { StartUse } from './messages.js';

/**
 * The names of the uses that `one` surely has and `other` lacks. A key may have an id that is new at each start, so
 * a use also matches one that is left over and has the same command.
 * @param strays the commands that any start has sent, but not steadily. A rare use among them has only looked regular.
 */
export function usesMissingFrom(
  other: readonly StartUse[],
  one: readonly StartUse[],
  ignored: readonly string[],
  strays: ReadonlySet<string>,
): string[] {
  const without = (these: readonly StartUse[], those: readonly StartUse[]): StartUse[] =>
    these.filter(({ name }) => !those.some((use) => use.name === name));
  const spare = without(other, one).map(({ verb }) => verb);
  return without(one, other).flatMap(({ name, verb, isCertain, isRare }) => {
    if (!isCertain || ignored.includes(name) || (isRare && strays.has(name))) return [];
    if (!spare.includes(verb)) return name;
    spare.splice(spare.indexOf(verb), 1);
    return [];
  });
}
