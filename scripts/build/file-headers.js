/** Removes each file's header comment from its declarations, where it would become the documentation of the first export. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HEADER = /^\/\*\*(?:(?!\*\/).)*\*\/\n(?=\n|import |\/\*|export (?:type )?[{*])/s;

/** @param {string} folder of declarations, laid out like the repository */
export function removeFileHeaders(folder) {
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.d.ts')) continue;
    const header = HEADER.exec(readFileSync(name.replace(/\.d\.ts$/, '.ts'), 'utf8'))?.[0];
    const path = join(folder, name);
    if (header !== undefined) writeFileSync(path, readFileSync(path, 'utf8').replace(header, ''));
  }
}
