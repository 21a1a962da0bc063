/** Prepares a copy of the emitted declarations, so that each page shows what a type contains and not how it is derived. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** @param {string} from @param {string} to */
export function prepareDeclarations(from, to) {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
  const files = readdirSync(to, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.d.ts'))
    .map((name) => ({ path: join(to, name), text: readFileSync(join(to, name), 'utf8') }));
  const interfaces = new Set(files.flatMap(({ text }) => text.match(/(?<=\binterface )\w+/g) ?? []));
  for (const { path, text } of files)
    writeFileSync(
      path,
      text
        .replace(/^export type (\w+) = ((\w+)<[\w, ]+>);$/gm, (alias, name, type, generic) =>
          interfaces.has(generic) ? `export interface ${name} extends ${type} {}` : alias,
        )
        .replace(
          /(\*\/\n)?^((?:export )?type \w+ = (?:keyof |\()typeof )/gm,
          (_, comment, alias) => `${comment ? '' : '/** '}@useDeclaredType */\n${alias}`,
        ),
    );
}
