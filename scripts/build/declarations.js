/** Writes the type declarations of the package. */
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rollup } from 'rollup';
import { dts } from 'rollup-plugin-dts';
import { PACKAGES } from './bundle.js';
import { FOR_BOTH, FOR_VITEST } from './code.js';
import { removeFileHeaders } from './file-headers.js';

/**
 * Like the code, the declarations are CommonJS that the ES modules re-export. With two sets, a class with private members
 * would be two incompatible types.
 * @param {string} types gets one file for each source, from which the API reference is made
 * @param {string} target
 */
export async function buildDeclarations(types, target) {
  const args = ['node_modules/typescript/bin/tsc', '-p', 'scripts/build/tsconfig.json', '--outDir', types];
  // The compiler prints its errors to stdout, but only stderr is in the message of a failed build.
  execFileSync(process.execPath, args, { stdio: ['ignore', process.stderr, process.stderr] });
  removeFileHeaders(types);
  const input = Object.fromEntries(
    Object.entries({ ...FOR_BOTH, ...FOR_VITEST }).map(([name, source]) => [
      name,
      join(types, source.replace(/\.ts$/, '.d.ts')),
    ]),
  );
  const declarations = await rollup({ input, external: PACKAGES, plugins: [dts()] });
  await declarations.write({
    dir: target,
    minifyInternalExports: false,
    entryFileNames: ({ name }) => `${name}.d.${name in FOR_BOTH ? 'cts' : 'ts'}`,
    // Chunk names already end with `.d`.
    chunkFileNames: 'shared/[name].cts',
    footer: ({ name, isEntry }) => (isEntry ? importsOfEntries(name, name in FOR_BOTH ? 'cjs' : 'js') : ''),
  });
  for (const name of Object.keys(FOR_BOTH))
    await writeFile(
      `${target}/${name}.d.ts`,
      `export * from './${name}.cjs';\n${importsOfEntries(name, 'js')}`,
    );
}

/**
 * In a user's own declarations, the compiler can name a type only by an entry that it has loaded. So each entry loads
 * those that export the types of its values. The main one and that of the configuration export all of their own.
 * @param {string} name @param {string} extension
 */
function importsOfEntries(name, extension) {
  const others = ['index', 'config'].includes(name)
    ? []
    : ['index', 'hooks'].filter((other) => other !== name);
  return others.map((other) => `import './${other}.${extension}';\n`).join('');
}
