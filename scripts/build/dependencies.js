/** Checks for the dependencies of a clone. It runs before they are installed, so it imports no package. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './cache.js';

/** Only the clone's own node_modules counts, because a project around it can have other versions. */
export function lacksDependencies() {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  return Object.keys({ ...dependencies, ...devDependencies }).some(
    (name) => !existsSync(join(ROOT, 'node_modules', name, 'package.json')),
  );
}

/**
 * Ends the process with advice if dependencies are missing, and throws `error` otherwise.
 * @param {unknown} error the failure of a build
 * @returns {never}
 */
export function explainFailedBuild(error) {
  if (!lacksDependencies()) throw error;
  process.stderr.write('The dependencies are not installed. Run "npm ci" first.\n');
  process.exit(1);
}
