/**
 * `npm run lint:fix`: formats and lints the files that differ from the last commit, or the paths that are given.
 * Biome's own flags --changed and --staged leave out the files that are not yet added.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { ROOT } from './cache.js';

const BIOME = 'node_modules/@biomejs/biome/bin/biome';
const CHECK = ['check', '--write', '--error-on-warnings', '--no-errors-on-unmatched'];

/** @param {string} command a git command that lists files */
function filesOf(command) {
  const output = execFileSync('git', [...command.split(' '), '-z'], { cwd: ROOT, encoding: 'utf8' });
  return output.split('\0').filter(Boolean);
}

const given = process.argv.slice(2);
const paths =
  given.length > 0
    ? given
    : ['diff HEAD --name-only --diff-filter=d', 'ls-files --others --exclude-standard'].flatMap(filesOf);
if (paths.length === 0)
  process.stdout.write(
    'No file has changed since the last commit. To check all, run: npm run lint:fix -- .\n',
  );
else {
  const { status } = spawnSync(process.execPath, [BIOME, ...CHECK, ...paths], {
    cwd: ROOT,
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
}
