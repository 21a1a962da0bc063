/**
 * Finds the output of `npm run build`. That is what users import, unlike the many modules that the benchmark itself
 * is compiled to.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export type Library = typeof import('../../src/index.js');

/** Bundled, this file is part of .build/scripts/bench/main.js. */
const ROOT = join(import.meta.dirname, '../../..');
const ENTRY = join(ROOT, 'dist/src/index.js');

/** Returns the path of the built package's entry, or null if the package is not built or the sources are newer. */
export function builtPackage(): string | null {
  if (!existsSync(ENTRY)) return null;
  // A build writes only the files that have changed.
  const builtAtMs = Math.max(...filesIn(join(ROOT, 'dist')).map((file) => statSync(file).mtimeMs));
  const sources = ['src', 'fixtures'].flatMap((folder) => filesIn(join(ROOT, folder)));
  return sources.every((file) => statSync(file).mtimeMs <= builtAtMs) ? ENTRY : null;
}

export async function importLibrary(entry: string): Promise<Library> {
  return (await import(pathToFileURL(entry).href)) as Library;
}

/** Makes a project with the built package and these packages of the repository. @param builtIn the folder that has its dist/. */
export function installInto(folder: string, packages: readonly string[], builtIn = ROOT): void {
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: 'suite', private: true, type: 'module' }),
  );
  mkdirSync(join(folder, 'node_modules'));
  for (const name of [...packages, 'redis-parser'])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name), 'dir');
  // The package is copied, as by an install, because vitest would transform a linked one like the user's own source.
  for (const name of ['package.json', 'dist'])
    cpSync(join(builtIn, name), join(folder, 'node_modules/redis-test-cluster', name), { recursive: true });
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}
