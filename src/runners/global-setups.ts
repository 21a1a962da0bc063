/** Finds out whether a run of vitest or Jest has a global setup or teardown. Neither runner tells a test file. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { threadGlobals } from '../runtime/thread.js';
import { readCodeWithoutComments } from './main-file.js';

/** Matches the setting, unless it is empty or has only the ready-made global setup of this package. */
const SETTING =
  /\bglobal(Setup|Teardown)["']?\s*([,}]|:(?!\s*(undefined|null|\[\s*\]|\[\s*["']redis-test-cluster\/[^"']*["'],?\s*\]|["']redis-test-cluster\/)))/;
const JEST_CONFIG = /^(jest\.config\.(json|[cm]?[jt]s)|package\.json)$/;
const VITEST_CONFIG = /^vite(st)?\.(config|workspace)\.(json|[cm]?[jt]s)$/;
const OTHER_CONFIG = /^(?!jest)(vitest|.*config).*\.[cm]?[jt]s$/;

/** @param root the folder of the project. */
export function hasGlobalSetupOfVitest(root: string): boolean {
  // vitest overwrites its command line, so any file that names the entry may be the one of its flag --config.
  return filesIn([root, process.cwd()], OTHER_CONFIG).some(([name, file]) => {
    const code = readCodeWithoutComments(file);
    return SETTING.test(code) && (VITEST_CONFIG.test(name) || code.includes('redis-test-cluster/setup'));
  });
}

/** @param folders those of the test file and of the run. */
export function hasGlobalSetupOfJest(folders: readonly string[]): boolean {
  const words = commandLineOfJest().flatMap((word) =>
    word.startsWith('-') ? word.split(/=(.*)/s, 2) : word,
  );
  if (words.some((word) => /^--global-?(setup|teardown)$/i.test(word) || SETTING.test(word))) return true;
  const chosen = words.filter((_, index) => /^(-c|--config)$/.test(words[index - 1] ?? ''));
  // The projects of a workspace have files of their own.
  const searched = folders
    .flatMap(foldersUpToPackage)
    .filter((folder) => chosen.length === 0 || folder !== process.cwd());
  const files = [
    ...chosen.map((file) => resolve(file)),
    ...filesIn(searched, JEST_CONFIG).map(([, file]) => file),
  ];
  return files.some((file) => SETTING.test(readCodeWithoutComments(file)));
}

/** A worker's parent has the flags. Only Linux shows those of another process. */
function commandLineOfJest(): string[] {
  // Jest's copy of `process` always has send().
  const { argv, send } = threadGlobals.process;
  if (isMainThread && send === undefined) return argv;
  return readCodeWithoutComments(`/proc/${isMainThread ? process.ppid : process.pid}/cmdline`).split('\0');
}

/** The folder, and those above it up to the first that has a package.json. */
function foldersUpToPackage(folder: string): string[] {
  const isLast = dirname(folder) === folder || existsSync(join(folder, 'package.json'));
  return [folder, ...(isLast ? [] : foldersUpToPackage(dirname(folder)))];
}

function filesIn(folders: readonly string[], names: RegExp): [name: string, file: string][] {
  return [...new Set(folders)].flatMap((folder) =>
    readdirSync(folder)
      .filter((name) => names.test(name))
      .map((name): [string, string] => [name, join(folder, name)]),
  );
}
