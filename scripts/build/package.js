/**
 * Makes dist/: the code as CommonJS, which loads synchronously and so can load what a process needs at its first use (parts.js), the
 * same names for `import`, and the declarations.
 */

import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { rollup } from 'rollup';
import { dts } from 'rollup-plugin-dts';
import { bundle, PACKAGES } from './bundle.js';
import { removeFileHeaders } from './file-headers.js';
import { loadLate } from './late.js';
import { lateBuiltins } from './late-builtins.js';
import { LATE_PACKAGES, LATE_PARTS } from './late-parts.js';
import { collectNotices } from './notices.js';
import { buildPages } from './pages.js';
import { plainExports } from './plain-exports.js';

const FOR_BOTH = { index: 'src/index.ts', hooks: 'src/hooks/hooks.ts' };
const FOR_VITEST = {
  vitest: 'src/hooks/vitest.ts',
  'vitest-global-setup': 'src/hooks/vitest-global-setup.ts',
};
/** What the entries for vitest share with the hooks for others. */
const OF_HOOKS = '\0of-hooks';
const TYPES = '.build/types';

// The folder that the package always had its code in.
const TARGET = 'dist/src';
/** Comments are for the declarations; characters beyond ASCII would double what V8 has to read. */
const PLAIN = /** @type {const} */ ({
  comments: { legal: true, annotation: false, jsdoc: false },
  charset: 'ascii',
});
/** A program of its own may keep what V8 made of its code; a library must not turn that on for the process that it is in. */
const COMMAND_LINE = `#!/usr/bin/env node
import module from 'node:module';
module.enableCompileCache?.();
module.createRequire(import.meta.url)('./shared/cli.cjs');
`;

const late = loadLate(LATE_PARTS, LATE_PACKAGES);
const notices = collectNotices();

await rm('dist', { recursive: true, force: true });
await bundle(
  { ...FOR_BOTH, 'shared/of-hooks': OF_HOOKS, 'shared/cli': 'src/cli.ts' },
  {
    ...PLAIN,
    dir: TARGET,
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: 'shared/[name].cjs',
    codeSplitting: { groups: late.groups },
  },
  // Packages that are ES modules only are part of the bundle.
  /^(node:|wasmoon-lua5\.1)/,
  [late.plugin, ofHooks(), plainExports(), lateBuiltins(), notices.plugin],
);
await Promise.all(Object.keys(FOR_BOTH).map(importable));
await bundle(FOR_VITEST, { ...PLAIN, dir: TARGET, format: 'esm' }, PACKAGES, [fromCommonJs()]);
await writeFile(`${TARGET}/cli.js`, COMMAND_LINE, { mode: 0o755 });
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

/** Lets an entry be imported: one build for `import` and `require` is loaded once, and its classes are the same. @param {string} entry */
async function importable(entry) {
  const names = Object.keys(createRequire(import.meta.url)(resolve(TARGET, `${entry}.cjs`)));
  await writeFile(join(TARGET, `${entry}.js`), `export { ${names.join(', ')} } from './${entry}.cjs';\n`);
}

/** All modules of the hooks, for the entries that are ES modules. @returns {import('rolldown').Plugin} */
function ofHooks() {
  const entries = Object.values({ ...FOR_BOTH, ...FOR_VITEST });
  const modules = readdirSync('src/hooks')
    .map((name) => `src/hooks/${name}`)
    .filter((path) => !entries.includes(path))
    .map((path) => resolve(path));
  return {
    name: 'of-hooks',
    resolveId: (source) => (source === OF_HOOKS ? source : null),
    load: (id) =>
      id === OF_HOOKS ? modules.map((module) => `export * from ${JSON.stringify(module)};`).join('\n') : null,
  };
}

/** Leaves to the built files what the entries for vitest share with the others. @returns {import('rolldown').Plugin} */
function fromCommonJs() {
  return {
    name: 'from-common-js',
    resolveId(source, importer) {
      if (importer === undefined || !source.startsWith('.')) return null;
      return { id: source === '../index.js' ? './index.js' : './shared/of-hooks.cjs', external: true };
    },
  };
}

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
