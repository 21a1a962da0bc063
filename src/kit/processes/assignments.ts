/** Rewrites the addresses in the variables that a shell command sets for a program other than Node.js. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Variables, withAddressesReplaced } from '../addresses/environment.js';
import type { Replacement } from '../addresses/urls.js';
import { meaningOf } from '../addresses/variable-names.js';
import { commandOf, nameOfProgram, runsOnlyNode } from './commands.js';

export const QUOTED = String.raw`"(?:\\.|[^"\\])*"|'[^']*'|\\.`;
const VALUE = String.raw`(?:${QUOTED}|[^\s;&|()<>\x60"'\\])*`;
const PAIR = new RegExp(String.raw`(\w+)=(${VALUE})`, 'gs');
/** The assignments at the start of a command. Quoted text and here-documents match too, so that they are passed over. */
const ASSIGNMENTS = new RegExp(
  String.raw`${QUOTED}|<<.*|(?<=^|[;&|(\n]|\b(?:do|then|else) )[ \t]*(?:(export|env) +)?(\w+=${VALUE}(?: +\w+=${VALUE})*)(?=[\s;&|)]|$)`,
  'gs',
);

/** The new values follow the given ones, and so override them. @param given the environment before it was rewritten. */
export function withAssignmentsReplaced(
  script: string,
  folder: string,
  given: Variables,
  replace: Replacement,
): string {
  if (!/(redis|valkey)\w*=/i.test(script)) return script;
  let exported = given;
  // With pnpm, a shell script starts each tool of a package.
  const isNode = (words: readonly string[]): boolean =>
    runsOnlyNode({ steps: [words], folder, scriptAt: -1 }, given) ||
    existsSync(resolve(folder, 'node_modules/.bin', nameOfProgram(words[0] ?? '')));
  return script.replace(
    ASSIGNMENTS,
    (all, keyword: string | undefined, text: string | undefined, at: number) => {
      const pairs = [...(text ?? '').matchAll(PAIR)]
        .map(([, name = '', value = '']) => [name, value.replace(/^(["'])(.*)\1$/s, '$2')] as const)
        .filter(([name]) => /^(host|port|location)$/.test(meaningOf(name)?.role ?? ''));
      if (pairs.length === 0 || pairs.some(([, value]) => /[$`\\]/.test(value))) return all;
      const rest = script.slice(at + all.length);
      const isExport = keyword === 'export';
      // No program gets a variable of the shell itself.
      if (!isExport && /^ *[;&|)\n]/.test(rest)) return all;
      const { steps } = commandOf('sh', ['sh', '-c', rest], folder);
      if ((isExport ? steps : steps.slice(0, 1)).every((words) => words[0] === 'export' || isNode(words)))
        return all;
      const assigned = Object.fromEntries(pairs);
      const present = { ...withAddressesReplaced(exported, replace), ...assigned };
      const meant = { ...exported, ...assigned };
      if (isExport) exported = meant;
      const changes = Object.entries(withAddressesReplaced(meant, replace))
        .filter(([name, value]) => value !== present[name])
        .map(([name, value = '']) => ` ${name}='${value.replaceAll("'", "'\\''")}'`);
      return all + changes.join('');
    },
  );
}
