/** The flag in NODE_OPTIONS that loads the guard into a Node.js child before the child's own code. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** It lies beside the entry points, one folder above this built file. Null where the package is bundled, or is not built. */
export const PRELOAD = ((): string | null => {
  const file = typeof __dirname === 'string' ? join(__dirname, '../setup-child.cjs') : null;
  return file !== null && existsSync(file) ? file : null;
})();

const PLAIN_PATH = /^[\p{L}\p{M}\w@+=~./-]+$/u;

/** If the path allows it, this is one word without quotes, which also works in `node $NODE_OPTIONS app.js`. */
export const PRELOAD_FLAG =
  PRELOAD === null ? '' : `--require=${PLAIN_PATH.test(PRELOAD) ? PRELOAD : JSON.stringify(PRELOAD)}`;

/** Under Yarn's Plug'n'Play, only Node.js can read the package's files. */
export const IS_ZIPPED = /\.zip[\\/]|__virtual__/.test(PRELOAD ?? '');

const REQUIRE = /(?:^|\s)(?:--require[= ]|-r )\s*(?:"(?:\\.|[^"\\])*"|\S+)/g;
const PERMISSION = /(^|\s)--(experimental-)?permission(\s|$)/;

/** What this process has loaded before the package. Under Yarn's Plug'n'Play, only the first of them can read the package. */
const earlier = (
  (process.env['NODE_OPTIONS'] ?? '').split(PRELOAD_FLAG || '\0')[0]?.match(REQUIRE) ?? []
).map((flag) => flag.trim());

/** Puts the flag behind those that came before the package in this process too, and before any others. */
export function withPreload(given = ''): string {
  if (PRELOAD === null || given.includes(PRELOAD_FLAG)) return given;
  const missing = earlier.filter((flag) => IS_ZIPPED && flag.includes('.pnp.') && !given.includes(flag));
  const options = [...missing, given].join(' ');
  const end = Math.max(
    0,
    ...earlier.map((flag) => (options.includes(flag) ? options.indexOf(flag) + flag.length : 0)),
  );
  return [options.slice(0, end), PRELOAD_FLAG, options.slice(end)]
    .map((part) => part.trim())
    .filter(Boolean)
    .join(' ');
}

export function withoutPreload(options: string): string {
  if (PRELOAD === null) return options;
  const rest = options.replaceAll(PRELOAD_FLAG, '');
  return rest === options ? options : rest.trim();
}

/** The permission model of Node.js denies reading the preload, which would end the child. */
export function hasPermissionModel(words: readonly string[]): boolean {
  return words.some((word) => PERMISSION.test(word));
}
