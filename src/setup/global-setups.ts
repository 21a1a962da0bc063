/** Warns of a global setup that may use Redis. It runs before the entry and elsewhere, and no runner tells a test file about it. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { isLocalPortInUse } from '../kit/guard/own-servers.js';
import { REDIS_PORT } from '../kit/guard/urls.js';
import { USE_RUN, warnOnce } from '../kit/guard/warnings.js';
import type { Runner } from '../runners/adapter.js';
import type { Installation } from './installation.js';

const SETTING = /\bglobal(?:Setup|Teardown)["']?\s*:\s*(\[[^\]]*\]|[^\n]*?["'`][^"'`\n]+["'`])/g;
const RELATIVE_IMPORT = /(?:from|import|require)\s*\(?\s*["'](\.[^"']*)["']/g;
const ENDINGS = ['', '.ts', '.js', '.mts', '.mjs', '.cts', '.cjs', '/index.ts', '/index.js'];
/** The files to read for one global setup. Beyond them, only a real server that is running causes the warning. */
const MAX_FILES = 50;

export function warnOfGlobalSetup(runner: Runner, { options, boundary }: Installation): void {
  // Whoever has listed a real server knows of it.
  if (options.passThrough !== undefined) return;
  const files = globalSetupsOf(runner);
  const hasRealServer = (): boolean =>
    [{ host: 'localhost', port: REDIS_PORT }, ...boundary.book.named].some(
      ({ host, port }) => host === 'localhost' && isLocalPortInUse(port),
    );
  const suspect =
    files.find(mentionsRedis) ??
    (files.length > 0 && runner.isFirstWorker && hasRealServer() ? files[0] : undefined);
  if (suspect !== undefined)
    warnOnce(
      `The setup entry does not cover the global setup ${relative(process.cwd(), suspect)}. If that uses Redis, or starts an application that does, it reaches the real server, while each test file has nodes of its own. ${USE_RUN}`,
    );
}

function globalSetupsOf({ folders, configFiles }: Runner): string[] {
  const flag = process.execArgv.join(' ').match(/--test-global-setup[= ](\S+)/)?.[1];
  const found = flag === undefined ? [] : [resolve(flag)];
  if (configFiles === undefined) return found;
  for (const folder of new Set(folders.flatMap(upToPackage)))
    for (const name of namesIn(folder).filter((one) => configFiles.test(one)))
      for (const [, value = ''] of codeOf(join(folder, name)).matchAll(SETTING))
        for (const [, path = ''] of value.matchAll(/["'`]([^"'`]+)["'`]/g))
          if (!path.startsWith('redis-test-cluster/'))
            found.push(resolve(folder, path.replace('<rootDir>', '.')));
  return found;
}

/** The folder, and those above it up to the first that has a package.json. */
function upToPackage(folder: string): string[] {
  const isLast = dirname(folder) === folder || namesIn(folder).includes('package.json');
  return [folder, ...(isLast ? [] : upToPackage(dirname(folder)))];
}

/** Also in the files of the project that it imports. */
function mentionsRedis(start: string): boolean {
  const files = new Set([start]);
  for (const file of files) {
    // TypeScript imports a .ts file by the name of its .js file.
    const candidates = [file, file.replace(/\.[cm]?js$/, '')].flatMap((stem) =>
      ENDINGS.map((ending) => stem + ending),
    );
    const path = candidates.find((one) => codeOf(one) !== '');
    if (path === undefined) continue;
    const code = codeOf(path);
    if (/redis(?!.?test.?cluster)|valkey|\bbull(mq)?\b/i.test(code)) return true;
    for (const [, imported = ''] of code.matchAll(RELATIVE_IMPORT))
      if (files.size < MAX_FILES) files.add(resolve(dirname(path), imported));
  }
  return false;
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

/** Without the lines that are comments; '' if it cannot be read. */
function codeOf(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, '');
  } catch {
    return '';
  }
}
