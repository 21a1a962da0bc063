/**
 * The first step of `npm start` and `npm test`: installs the locked dependencies if any is missing.
 * No install script calls it, and the package leaves it out, so it runs only in a clone.
 */
import { spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { ROOT } from './cache.js';
import { lacksDependencies } from './dependencies.js';

const NPM_CI = [
  'ci',
  // NODE_ENV=production would leave out the tools.
  '--include=dev',
  // In a clone inside a workspace, npm would otherwise replace the node_modules of that workspace.
  '--workspaces=false',
  // The script `prepare` would build the whole package. The demonstration needs none of it, and the tests build what they use.
  '--ignore-scripts',
  // A failure prints its reason even after `npm start --silent`.
  '--loglevel=error',
  '--no-audit',
  '--no-fund',
];

if (lacksDependencies()) {
  process.stdout.write('Installing the dependencies with "npm ci", because they are missing.\n');
  const { error, status, signal } = runNpm(NPM_CI);
  if (status !== 0) {
    const reason = error?.message ?? (signal ? `it got ${signal}` : 'its reason is above');
    process.stderr.write(`"npm ci" failed: ${reason}. Correct that, and run this command again.\n`);
    process.exit(status ?? 1);
  }
}

/** Runs the npm that started this script. Under another package manager, it takes the npm on the PATH. @param {string[]} args */
function runNpm(args) {
  const options = /** @type {const} */ ({ cwd: ROOT, stdio: 'inherit' });
  const starter = process.env['npm_execpath'] ?? '';
  if (basename(starter) === 'npm-cli.js') return spawnSync(process.execPath, [starter, ...args], options);
  // On Windows, npm is a batch file.
  if (process.platform === 'win32') return spawnSync(`npm ${args.join(' ')}`, { ...options, shell: true });
  return spawnSync('npm', args, options);
}
