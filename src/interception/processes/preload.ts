/**
 * Builds the flag in NODE_OPTIONS that installs the redirects in a Node.js child before its own code runs.
 * Task runners such as Turborepo pass that variable on and drop unknown ones, so the flag also says where the
 * nodes are.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * The path of the preload script, one folder above this built file. It is null if the package is bundled or
 * not built.
 */
export const PRELOAD_PATH = ((): string | null => {
  const file = typeof __dirname === 'string' ? join(__dirname, '../setup-child.cjs') : null;
  return file !== null && existsSync(file) ? file : null;
})();

/**
 * The paths through which a child process finds its parent's nodes. They are encoded in the --require flag
 * that this package adds to NODE_OPTIONS.
 */
export interface PreloadPaths {
  /** The temporary folder of the `redis-test-cluster run` process. */
  readonly run?: string | undefined;
  /**
   * The path of the file in which a test file publishes its nodes' addresses. It is set only if the test file
   * has nodes of its own, and is '' if there is no such file to read.
   */
  readonly file?: string | undefined;
  /** Set if the test file's nodes cannot answer, because its thread blocks on a synchronous child. */
  readonly blocked?: string | undefined;
}

const PLAIN_PATH = /^[\p{L}\p{M}\w@+=~,./-]+$/u;
const ENCODED_PATHS = /\/join,([^/\s]*)\/\.\.\/setup-child\.cjs/;

/**
 * Builds the --require flag that loads our preload script. The paths are hidden in the script's path, as in
 * `/join,PATHS/../setup-child.cjs`, so no tool can pass on one without the other. Node.js resolves the `..`
 * without reading the disk. The path is quoted only if necessary, because an unquoted flag also works in
 * `node $NODE_OPTIONS app.js`.
 */
function flagOf(preloadPaths: PreloadPaths): string {
  const fields = Object.entries(preloadPaths).filter(([, value]) => value !== undefined);
  // `%` and `&` are replaced because they are special characters in shells.
  const text = String(new URLSearchParams(fields)).replaceAll('%', '@').replaceAll('&', ',');
  return requireFlagOf(`${dirname(PRELOAD_PATH as string)}/join,${text}/../setup-child.cjs`);
}

export function requireFlagOf(path: string): string {
  return `--require=${PLAIN_PATH.test(path) ? path : JSON.stringify(path)}`;
}

export function preloadPathsIn(options = ''): PreloadPaths {
  const text = ENCODED_PATHS.exec(options)?.[1] ?? '';
  return Object.fromEntries(new URLSearchParams(text.replaceAll('@', '%').replaceAll(',', '&')));
}

/** Whether the package is in an archive of Yarn's Plug'n'Play, where only Node.js can read its files. */
export const IS_IN_YARN_ARCHIVE = /\.zip[\\/]|__virtual__/.test(PRELOAD_PATH ?? '');

const REQUIRE = /(?:^|\s)(?:--require[= ]|-r )\s*(?:"(?:\\.|[^"\\])*"|\S+)/g;
const PERMISSION = /(^|\s)--(experimental-)?permission(\s|$)/;

/**
 * The --require flags that come before ours in this process's NODE_OPTIONS. Under Yarn's Plug'n'Play, the
 * first of them loads Yarn's runtime, without which Node.js cannot read this package.
 */
const earlier = ((): string[] => {
  const flags = (process.env['NODE_OPTIONS']?.match(REQUIRE) ?? []).map((flag) => flag.trim());
  const own = flags.findIndex((flag) => ENCODED_PATHS.test(flag));
  return own < 0 ? flags : flags.slice(0, own);
})();

/** Adds the --require flag of our preload script to a NODE_OPTIONS value. */
export function withPreload(preloadPaths: PreloadPaths, present = ''): string {
  if (PRELOAD_PATH === null || present.includes(flagOf(preloadPaths))) return present;
  return withRequireFlag(flagOf(preloadPaths), withoutPreload(present));
}

/**
 * Adds a flag to a NODE_OPTIONS value. It goes first, with one exception: --require flags that come before
 * ours in this process stay before it.
 */
export function withRequireFlag(own: string, given = ''): string {
  const missing = earlier.filter(
    (flag) => IS_IN_YARN_ARCHIVE && flag.includes('.pnp.') && !given.includes(flag),
  );
  const options = [...missing, given].join(' ');
  const end = Math.max(
    0,
    ...earlier.map((flag) => (options.includes(flag) ? options.indexOf(flag) + flag.length : 0)),
  );
  return [options.slice(0, end), own, options.slice(end)]
    .map((part) => part.trim())
    .filter(Boolean)
    .join(' ');
}

/** Removes the preload flag from a NODE_OPTIONS value. Returns undefined if it was the only flag. */
export function withoutPreload(options: string | undefined): string | undefined {
  const rest = options?.replace(REQUIRE, (flag) => (ENCODED_PATHS.test(flag) ? '' : flag));
  return rest === options ? options : rest?.trim() || undefined;
}

/**
 * Whether the flags enable the permission model of Node.js, under which loading the preload crashes a child.
 */
export function hasPermissionModel(words: readonly string[]): boolean {
  return words.some((word) => PERMISSION.test(word));
}
