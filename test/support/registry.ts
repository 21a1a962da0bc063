/** How tests install packages from npm's registry. */
import { readFileSync } from 'node:fs';

/**
 * npm ignores the versions that were published from this day on, which locks every combination of packages without
 * a lock file for each. Do not pass --prefer-offline: a cached list of versions can be older than the day.
 * The path starts at the project's root, because scripts bundle this module into other folders.
 */
export const NPM_DATE = readFileSync('.ci/npm-date', 'utf8').trim();

/**
 * With NODE_EXTRA_CA_CERTS, Node.js 20 parses every root certificate at its start, which doubles the cost of a short process.
 * The tests start thousands of processes, and only package managers need those certificates.
 */
const KEPT = 'TEST_REGISTRY_CA_CERTS';

/** Call it before the workers start. */
export function hideExtraCertificates(): void {
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  if (file === undefined) return;
  process.env[KEPT] = file;
  delete process.env['NODE_EXTRA_CA_CERTS'];
}

/** The environment for a program that connects to the registry. */
export function envForRegistry(): NodeJS.ProcessEnv {
  return { NODE_EXTRA_CA_CERTS: process.env[KEPT], ...process.env, npm_config_before: NPM_DATE };
}
