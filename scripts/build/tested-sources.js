/** The sources as tests import them: built into one file. Hundreds of modules, each handed out by vitest, take every test file seconds. */
import { existsSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { bundle } from './bundle.js';
import { cachedBuild, filesIn, ROOT } from './cache.js';

/** These end or begin something when they are imported, or belong to another build. */
const APART = /^src\/(main\.ts|web-ui\/|hooks\/vitest)/;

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
 * Lets tests find what was built.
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
