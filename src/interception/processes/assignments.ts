/** Rewrites the addresses in the variables that a command sets for a program other than Node.js. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { CommandLineEdit } from '../../shell/edits.js';
import type { ProgramCall } from '../../shell/program-call.js';
import { type Variables, withAddressesReplaced } from '../addresses/environment.js';
import type { AddressMapper } from '../addresses/urls.js';
import { variableRoleOf } from '../addresses/variable-names.js';
import { runsNodeJs } from './program-paths.js';

/**
 * Returns edits that override a command's Redis variables, by appending assignments with the real addresses.
 * @param given the environment before it was rewritten.
 */
export function addressEdits(
  steps: readonly ProgramCall[],
  given: Variables,
  replace: AddressMapper,
): CommandLineEdit[] {
  let exported = given;
  return steps.flatMap((step, index) => {
    const own = step.assignments.filter(({ name }) =>
      /^(host|port|location)$/.test(variableRoleOf(name)?.role ?? ''),
    );
    if (own.length === 0 || step.file !== undefined || !own.every(({ isLiteral }) => isLiteral)) return [];
    const isExport = step.name === 'export';
    if (!(isExport ? steps.slice(index) : [step]).some(needsRealAddress)) return [];
    const assigned = Object.fromEntries(own.map(({ name, value }) => [name, value]));
    const present = { ...withAddressesReplaced(exported, replace), ...assigned };
    const meant = { ...exported, ...assigned };
    if (isExport) exported = meant;
    const changes = Object.entries(withAddressesReplaced(meant, replace)).filter(
      ([name, value]) => value !== present[name],
    );
    return step.assignments.at(-1)?.assign(Object.fromEntries(changes) as Record<string, string>) ?? [];
  });
}

function needsRealAddress(step: ProgramCall): boolean {
  if (
    step.words.length === 0 ||
    step.origin === 'indirect' ||
    /^(export|cd)$/.test(step.name) ||
    runsNodeJs(step)
  )
    return false;
  // A tool in node_modules/.bin counts as Node.js, although pnpm starts it through a shell script.
  return !existsSync(resolve(step.folder, 'node_modules/.bin', step.name));
}
