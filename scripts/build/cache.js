/** Keeps build results in .build/cache, under a hash of everything that a build reads. */
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '../..');
const INPUTS = [
  'src',
  'fixtures',
  'scripts/build',
  'scripts/generate/methods',
  'tsconfig.json',
  'package.json',
  'package-lock.json',
  // npm's record of the versions that are installed.
  'node_modules/.package-lock.json',
];
/** Marks a complete result. Renaming the folder instead fails on Windows while a virus scanner reads it. */
const DONE = '.done';

/**
 * There is no lock that a killed process could leave behind: processes that miss the cache together each build their own copy.
 * @param {string} name
 * @param {(folder: string) => unknown} build fills an empty folder
 * @returns {Promise<string>} the folder of the result, which stays unchanged while this process lives
 */
export async function cachedBuild(name, build, root = ROOT) {
  const cache = join(root, '.build/cache');
  const hash = hashOfInputs(root);
  const results = join(cache, hash);
  mkdirSync(cache, { recursive: true });
  writeFileSync(join(cache, `${hash}.${process.pid}`), '');
  mkdirSync(results, { recursive: true });
  const found = readdirSync(results).find((entry) => entry.startsWith(`${name}.`) && entry.endsWith(DONE));
  if (found !== undefined) return join(results, found.slice(0, -DONE.length));

  removeUnused(cache);
  const folder = mkdtempSync(join(results, `${name}.`));
  await build(folder);
  // A file that was saved during the build may or may not be in the result.
  if (hashOfInputs(root) !== hash) return await cachedBuild(name, build, root);
  writeFileSync(folder + DONE, '');
  return folder;
}

/** @param {string} root @param {string} path a file or folder, which may be missing @returns {string[]} paths relative to `root` */
export function filesIn(root, path) {
  const stats = statSync(join(root, path), { throwIfNoEntry: false });
  if (!stats?.isDirectory()) return stats ? [path] : [];
  return readdirSync(join(root, path))
    .sort()
    .flatMap((name) => filesIn(root, `${path}/${name}`));
}

/** @param {string} root */
function hashOfInputs(root) {
  const hash = createHash('sha256');
  for (const file of INPUTS.flatMap((path) => filesIn(root, path))) {
    const content = readFileSync(join(root, file));
    hash.update(`${file}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex').slice(0, 16);
}

/** A file HASH.PID says that a process uses the folder HASH. @param {string} cache */
function removeUnused(cache) {
  const entries = readdirSync(cache).map((entry) => entry.split('.'));
  const used = entries.filter(([, pid]) => pid && isAlive(Number(pid))).map(([hash]) => hash);
  for (const entry of entries) if (!used.includes(entry[0])) removeEntry(join(cache, entry.join('.')));
}

/** The marks go first, so that an interrupted removal leaves nothing that looks complete. @param {string} path */
function removeEntry(path) {
  try {
    if (statSync(path).isDirectory())
      for (const entry of readdirSync(path)) if (entry.endsWith(DONE)) rmSync(join(path, entry));
    rmSync(path, { recursive: true });
  } catch {
    // Another process is removing it too.
  }
}

/** @param {number} pid */
function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
