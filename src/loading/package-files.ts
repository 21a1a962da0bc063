/** Files that the package ships beside its code. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { foldersUpFrom } from '../base/folders.js';

const NAME = 'redis-test-cluster';

interface Manifest {
  readonly name?: string;
}

/** Null where this code was bundled into another program: then the files are not there. */
export function packageFile(...path: readonly string[]): string | null {
  const folder = packageFolder();
  return folder === null ? null : readText(join(folder, ...path));
}

/** The nearest folder above whose package.json has our name; dist/cjs has one without. */
function packageFolder(): string | null {
  const file = ownFile();
  if (file === null) return null;
  const isOwn = (folder: string): boolean =>
    (JSON.parse(readText(join(folder, 'package.json')) ?? '{}') as Manifest).name === NAME;
  return foldersUpFrom(dirname(file)).find(isOwn) ?? null;
}

function ownFile(): string | null {
  try {
    return fileURLToPath(import.meta.url);
  } catch {
    // The build turns that URL into __filename, which a user's ESM bundle lacks.
    return null;
  }
}

function readText(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
}
