/** Builds dist/: the code, the web pages, the licence notices and the declarations. */
import { execFileSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rollup } from 'rollup';
import { dts } from 'rollup-plugin-dts';
import { PACKAGES } from './bundle.js';
import { buildCode, FOR_BOTH, FOR_VITEST, TARGET } from './code.js';
import { removeFileHeaders } from './file-headers.js';
import { collectNotices } from './notices.js';
import { buildPages } from './pages.js';

const TYPES = '.build/types';

const notices = collectNotices();
await rm('dist', { recursive: true, force: true });
await buildCode([notices.plugin]);
await buildPages(['page', 'playground'], [notices.plugin]);
await writeFile('dist/THIRD-PARTY-NOTICES.md', notices.text());
execFileSync(process.execPath, ['scripts/build/run.js', 'scripts/methods/dist.ts'], { stdio: 'inherit' });

await rm(TYPES, { recursive: true, force: true });
const compiler = join(import.meta.dirname, '../../node_modules/typescript/bin/tsc');
execFileSync(process.execPath, [compiler, '-p', 'scripts/build/tsconfig.json', '--outDir', TYPES], {
  stdio: 'inherit',
});
removeFileHeaders(TYPES);
await declare({ ...FOR_BOTH, ...FOR_VITEST }, 'ts');
await declare(FOR_BOTH, 'cts');

/**
 * Writes the declarations of entries, with what they share beside them.
 * @param {Record<string, string>} entries
 * @param {'ts' | 'cts'} ending
 */
async function declare(entries, ending) {
  const input = Object.fromEntries(
    Object.entries(entries).map(([name, source]) => [name, join(TYPES, source.replace(/\.ts$/, '.d.ts'))]),
  );
  const declarations = await rollup({ input, external: PACKAGES, plugins: [dts()] });
  await declarations.write({
    dir: TARGET,
    minifyInternalExports: false,
    entryFileNames: `[name].d.${ending}`,
    // The names of these end with `.d` already.
    chunkFileNames: `shared/[name].${ending}`,
  });
}
