/** Warns of a global setup or an earlier setup file that may use Redis. They run before the entry, and most runners do not tell a test file about them. */

import { isAbsolute, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import type { AddressBook } from '../../kit/addresses/address-book.js';
import { isLocalPortInUse } from '../../kit/addresses/own-servers.js';
import { REDIS_PORT } from '../../kit/addresses/urls.js';
import { SETUP_ENTRY_NAME } from '../../project/options.js';
import type { TestRunnerInfo } from '../../runners/adapter.js';
import { threadGlobals } from '../../runtime/thread.js';
import { USE_RUN_ADVICE, warnOnce } from '../../runtime/warn-once.js';
import { fileNamesIn } from '../../server/io/glob-files.js';
import type { Installation } from '../installation.js';
import { describeRedisUse, describeRedisUseBeforeEntry, isPassedThrough } from './early-code.js';
import { requiredByMocha } from './mocha-requires.js';
import {
  foldersUpToPackage,
  reachableSourcesOf,
  readCodeWithoutComments,
  resolveConfigPath,
  resolveSourceFile,
  settingValuesIn,
  sourcesMention,
  splitCommandLine,
  stringLiteralsIn,
  valuesOfFlag,
} from './project-files.js';

/** What a runner runs for each test file, in this order. Jest calls the setup() of an environment after its setupFiles. */
const SETUP_SETTINGS = [
  ['setupFiles', /^--setup-?files$/i],
  ['testEnvironment', /^--(env|test-?environment)$/i],
  ['setupFilesAfterEnv', /^--setup-?files-?after-?env$/i],
] as const;
const MENTION = /redis(?!.?test.?cluster)|valkey|\bbull(mq)?\b/i;
/** The built entries, also where the package is linked. */
const ENTRY_FILE = /[\\/]dist[\\/]src[\\/]setup(\.js|-jest\.cjs)$/;
/** Yarn, tsx, debuggers and the launcher add their loaders by an absolute path. They are too large to search. */
const OF_TOOL = /[\\/](node_modules[\\/]|\.yarn[\\/]|\.pnp\.|setup-child\.cjs$)|js-debug/;
const OTHER_CONFIG = /^(?!jest)(vitest|.*config).*\.[cm]?[jt]s$/;

/** @param caller the file that has called setUpTests(), as a path or a URL. */
export function warnOfGlobalSetup(
  runner: TestRunnerInfo,
  { options, redirector: { book } }: Installation,
  caller = '',
): void {
  const words = commandLineOfRunner(runner.configFiles !== undefined);
  const { flagged, configs } = settingsOf(runner, words);
  warnOfEarlyClient(runner, words, configs, book, pathAt(caller));
  const files = [...flagged, ...configs.flatMap(globalSetupsIn)].filter(
    (file) => options.passThrough === undefined || !isPassedThrough([...reachableSourcesOf(file)], book),
  );
  const hasRealServer = (): boolean =>
    [{ host: 'localhost', port: REDIS_PORT }, ...book.named].some(
      ({ host, port }) =>
        host === 'localhost' && !book.isMeantAsReal({ host, port }) && isLocalPortInUse(port),
    );
  const suspect =
    files.find((file) => sourcesMention(file, MENTION)) ??
    (files.length > 0 && runner.isFirstWorker && hasRealServer() ? files[0] : undefined);
  if (suspect !== undefined)
    warnOnce(
      `The setup entry does not cover the global setup in ${relative(process.cwd(), suspect)}. If that uses Redis, or starts an application that does, it reaches the real server, while each test file has nodes of its own. ${USE_RUN_ADVICE}`,
    );
}

function warnOfEarlyClient(
  runner: TestRunnerInfo,
  words: readonly string[],
  configs: readonly string[],
  book: AddressBook,
  caller: string,
): void {
  warnOfOwnFile(caller, book);
  const manifest = join(process.cwd(), 'package.json');
  const isMocha = words.some((word) => /\bmocha\b/.test(word)) && runner.configFiles === undefined;
  const setupFiles =
    runner.setupFiles === undefined
      ? configs.flatMap((config) =>
          setupListsOf(config, words).flatMap((texts) => filesBeforeEntry(texts, config)),
        )
      : filesBeforeEntry(runner.setupFiles.map(pathAt), manifest);
  for (const [files, remedy] of [
    [
      filesBeforeEntry([...preloadedByNode(), SETUP_ENTRY_NAME], manifest),
      'Load that file after the entry, and in the same way.',
    ],
    [setupFiles, 'Make the entry the first of setupFiles.'],
    [
      isMocha ? filesBeforeEntry(requiredByMocha(words).map(pathAt), manifest) : [],
      "Make the entry the first of Mocha's option require.",
    ],
  ] as const) {
    for (const { file, hasEntry } of files) {
      if (hasEntry && file !== caller) warnOfOwnFile(file, book);
      const use = hasEntry ? undefined : describeRedisUse(file, book);
      if (use === undefined) continue;
      warnOnce(
        `${relative(process.cwd(), file)} ${use} and runs before the setup entry, so its commands reach the real server. ${remedy} ${USE_RUN_ADVICE}`,
      );
      return;
    }
  }
}

function warnOfOwnFile(file: string, book: AddressBook): void {
  const use = isAbsolute(file) && !OF_TOOL.test(file) ? describeRedisUseBeforeEntry(file, book) : undefined;
  if (use !== undefined)
    warnOnce(
      `${relative(process.cwd(), file)} ${use} before it starts the setup entry, by itself or through its imports. Any command that is sent by then reaches the real server. Move that code to a later setup file. ${USE_RUN_ADVICE}`,
    );
}

/** Turns a file URL into a path, and the path of the entry into its name. */
function pathAt(text: string): string {
  const path = text.startsWith('file:') ? fileURLToPath(text) : text;
  const isEntry =
    ENTRY_FILE.test(path) && (OF_TOOL.test(path) || readCodeWithoutComments(path).includes('of-setup.cjs'));
  return isEntry ? SETUP_ENTRY_NAME : path;
}

/** In the order of loading. */
function preloadedByNode(): string[] {
  const { env, execArgv } = threadGlobals.process;
  const words = [...splitCommandLine(env['NODE_OPTIONS'] ?? ''), ...execArgv];
  const texts = [...valuesOfFlag(/^(-r|--require)$/, words), ...valuesOfFlag(/^--import$/, words)];
  return texts
    .map(pathAt)
    .filter((text) =>
      isAbsolute(text) ? !OF_TOOL.test(text) : text.startsWith('.') || text.startsWith(SETUP_ENTRY_NAME),
    );
}

/** The setup files that the runner's configuration and flags name. */
export function setupFilesOf(runner: TestRunnerInfo): string[] {
  const words = commandLineOfRunner(true);
  return settingsOf(runner, words).configs.flatMap((config) =>
    setupTextsOf(config, words).flatMap((text) => resolveSourceFile(resolveConfigPath(text, config)) ?? []),
  );
}

/** The global setups that flags name, and the files of the runner's configuration. */
function settingsOf(
  { folders, configFiles, hidesFlags }: TestRunnerInfo,
  words: readonly string[],
): { flagged: string[]; configs: string[] } {
  const flagged = (names: RegExp): string[] => valuesOfFlag(names, words).map((value) => resolve(value));
  const found = flagged(/^--(test-)?global-?(setup|teardown)$/i);
  if (configFiles === undefined) return { flagged: found, configs: [] };
  const chosen = flagged(/^(-c|--config)$/);
  const hasProjects = (): boolean =>
    words.some((word) => word.startsWith('--projects')) ||
    chosen.some((file) => sourcesMention(file, /\bprojects\b/));
  if (chosen.length > 0 && !hidesFlags && !hasProjects()) return { flagged: found, configs: chosen };
  const usual = (folder: string): string[] =>
    fileNamesIn(folder)
      // vitest overwrites its command line, so any file that names the entry may be the one of its flag --config.
      .filter(
        (name) =>
          configFiles.test(name) ||
          (hidesFlags &&
            OTHER_CONFIG.test(name) &&
            readCodeWithoutComments(join(folder, name)).includes(SETUP_ENTRY_NAME)),
      )
      .map((name) => join(folder, name));
  // The projects of a workspace have files of their own.
  const folderList = [...new Set(folders.flatMap(foldersUpToPackage))].filter(
    (folder) => chosen.length === 0 || folder !== process.cwd(),
  );
  return { flagged: found, configs: [...chosen, ...folderList.flatMap(usual)] };
}

/** A configuration that computes the path stands for the file itself. */
function globalSetupsIn(config: string): string[] {
  return ['globalSetup', 'globalTeardown']
    .flatMap((name) => settingValuesIn(name, config))
    .flatMap((value) => {
      const texts = stringLiteralsIn(value);
      const paths = texts
        .map((text) => resolveConfigPath(text, config))
        .filter((path) => resolveSourceFile(path) !== undefined);
      const isOurs = texts.some((text) => text.startsWith('redis-test-cluster/'));
      return paths.length > 0 || isOurs || /^(undefined|null|\[\s*\])/.test(value) ? paths : config;
    });
}

/** @param words the command line, whose flags override the configuration. */
function setupTextsOf(config: string, words: readonly string[]): string[] {
  return SETUP_SETTINGS.flatMap(([name, flag]) => {
    const given = wordsAfter(flag, words);
    if (given.length === 0) return settingValuesIn(name, config).flatMap(stringLiteralsIn);
    return name === 'testEnvironment' ? given.slice(0, 1) : given;
  });
}

/** The setup files of the whole configuration, behind those of its preset, and each list of a further project by itself. */
function setupListsOf(config: string, words: readonly string[]): string[][] {
  const ofPreset = settingValuesIn('preset', config)
    .flatMap(stringLiteralsIn)
    .filter((text) => /^(\.|<rootDir>)/.test(text))
    .flatMap(
      (text) =>
        resolveSourceFile(resolveConfigPath(`${text}/jest-preset`, config)) ??
        resolveSourceFile(resolveConfigPath(text, config)) ??
        [],
    )
    .flatMap((preset) =>
      settingValuesIn('setupFiles', preset)
        .flatMap(stringLiteralsIn)
        .map((text) => resolveSourceFile(resolveConfigPath(text, preset)) ?? text),
    );
  const further = SETUP_SETTINGS.flatMap(([name]) =>
    settingValuesIn(name, config).slice(1).map(stringLiteralsIn),
  );
  return [[...ofPreset, ...setupTextsOf(config, words)], ...further];
}

/** The last one may be the user's own file that loads the entry. */
function filesBeforeEntry(texts: readonly string[], config: string): { file: string; hasEntry: boolean }[] {
  const named = texts.findIndex((text) => text.startsWith(SETUP_ENTRY_NAME));
  const files = (named < 0 ? texts : texts.slice(0, named)).map((text) =>
    resolveSourceFile(resolveConfigPath(text, config)),
  );
  const entry = texts.findIndex(
    (text, index) =>
      text.startsWith(SETUP_ENTRY_NAME) ||
      /\bsetUpTests\b|-cluster\/setup\b/.test(readCodeWithoutComments(files[index] ?? '')),
  );
  return files
    .slice(0, entry + 1)
    .flatMap((file, index) => (file === undefined ? [] : { file, hasEntry: index === entry }));
}

/** The words from each use of a flag up to the next flag. */
function wordsAfter(flag: RegExp, words: readonly string[]): string[] {
  let isAfter = false;
  return words.flatMap((word) => {
    if (!word.startsWith('-')) return isAfter && word !== '' ? word : [];
    const [name = '', value] = word.split(/=(.*)/s);
    isAfter = flag.test(name);
    return isAfter ? (value ?? []) : [];
  });
}

/** @param hasWorkers this may be a worker, whose parent has the flags. Only Linux shows those of another process. */
function commandLineOfRunner(hasWorkers: boolean): string[] {
  // Jest's copy of `process` always has send().
  const { execArgv, argv, send } = threadGlobals.process;
  const own = [...execArgv, ...argv];
  if (!hasWorkers || (isMainThread && send === undefined)) return own;
  const words = readCodeWithoutComments(`/proc/${isMainThread ? process.ppid : process.pid}/cmdline`).split(
    '\0',
  );
  return [...own, ...words];
}
