/** Checks the manifest and the types of the packed package. */
import { execSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';

const FOLDER = '.build/packed';
const ESM_ONLY = './setup ./vitest ./vitest/global-setup';
const run = (/** @type {string} */ command) => execSync(command, { stdio: 'inherit' });

rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER, { recursive: true });
run(`npm pack --silent --ignore-scripts=false --pack-destination ${FOLDER}`);
const tarball = `${FOLDER}/${readdirSync(FOLDER)[0]}`;
run(`publint run ${tarball} --strict`);
run(`attw ${tarball} --profile node16 --exclude-entrypoints ${ESM_ONLY}`);
run(`attw ${tarball} --profile esm-only --entrypoints ${ESM_ONLY}`);
