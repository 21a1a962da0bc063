/** Assembles dist/ from its parts. A part is built only if the cache lacks it. */
import { execFile } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { cachedBuild, filesIn, ROOT } from './cache.js';
import { joinNotices } from './notices.js';

/** @typedef {'code' | 'pages' | 'clients' | 'declarations'} Part */

/** Each part is built in its own process, so that several use several cores. @param {Part} part */
export function builtPart(part) {
  return cachedBuild(part, async (folder) => {
    const args = ['scripts/build/build-part.js', part, folder];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
    process.stderr.write(stdout + stderr);
  });
}

/** Updates the files of one part in `target`/dist. Tests may be reading them meanwhile. @param {Part} part */
export async function writePart(part, target = ROOT) {
  const folder = await builtPart(part);
  const files = filesIn(folder, 'dist');
  for (const file of files) {
    const [from, to] = [join(folder, file), join(target, file)];
    if (existsSync(to) && readFileSync(to).equals(readFileSync(from))) continue;
    mkdirSync(dirname(to), { recursive: true });
    const temporary = join(target, `.dist-${process.pid}`);
    copyFileSync(from, temporary);
    renameSync(temporary, to);
  }
  return { folder, files };
}

/** Makes `target`/dist the build of the current sources, with no other files. */
export async function writePackage(target = ROOT) {
  const all = /** @type {const} */ (['declarations', 'code', 'pages', 'clients']);
  const parts = await Promise.all(all.map((part) => writePart(part, target)));
  const notices = 'dist/THIRD-PARTY-NOTICES.md';
  const text = joinNotices(parts.map(({ folder }) => folder));
  const path = join(target, notices);
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
  const current = new Set([notices, ...parts.flatMap(({ files }) => files)]);
  for (const file of filesIn(target, 'dist'))
    if (!current.has(file)) rmSync(join(target, file), { force: true });
}
