/**
 * Bundles the sources into one file for the tests. Loading hundreds of modules through vitest would cost each test
 * file seconds.
 */
import { existsSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { bundle } from './bundle.js';
import { cachedBuild, filesIn, ROOT } from './cache.js';

/** These modules stay out of the bundle, because they have side effects on import or belong to another build. */
const APART = /^src\/(main\.ts|interception\/guard\/cli-address\.ts|web-ui\/|hooks\/vitest)/;

/** @returns the folder for testedSources() */
export function buildTestedSources() {
  return cachedBuild('tested', bundleSources);
}

/** @param {string} directory */
async function bundleSources(directory) {
  const sources = ['src', 'fixtures']
    .flatMap((folder) => filesIn(ROOT, folder))
    .filter((file) => file.endsWith('.ts') && !APART.test(file));
  await bundle(Object.fromEntries(sources.map((file) => [file.slice(0, -'.ts'.length), join(ROOT, file)])), {
    dir: directory,
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name].mjs',
    sourcemap: true,
    codeSplitting: { groups: [{ name: 'all', test: /./ }] },
  });
}

/**
 * Resolves the tests' imports of source files to the bundle.
 * @param {string} directory
 * @returns {import('vitest/config').Plugin}
 */
export function testedSources(directory) {
  return {
    name: 'tested-sources',
    enforce: 'pre',
    resolveId(source, importer) {
      // Also for sources outside the bundle, which would otherwise load a second copy of every module.
      if (!source.startsWith('.') || !importer) return null;
      const built = join(directory, relative(ROOT, resolve(importer, '..', source)).replace(/\.js$/, '.mjs'));
      // Vite writes paths with forward slashes, on Windows too.
      return existsSync(built) ? built.replaceAll(sep, '/') : null;
    },
  };
}
