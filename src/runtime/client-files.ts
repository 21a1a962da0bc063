/** Recognises the files of the Redis clients that libraries.ts lists. */
import { readFileSync } from 'node:fs';
import { filePatternForRole, packagesWithRole } from './libraries.js';
import { withRealFiles } from './real-files.js';

const CLIENTS = packagesWithRole('client');
const PARSERS = packagesWithRole('parser');
const CLIENT_FILES = filePatternForRole('client');
/** The scopes in which clients publish their parts, such as `@redis/json`. */
const CLIENT_SCOPE = /^@(ioredis|node-redis|redis|valkey)[\\/]/;
/** The end of the name of a second release, such as `redis-v3`. */
const RELEASE_SUFFIX = /-?v?[\d.]+$/;
const PACKAGE_FOLDER = /^(?:.*[\\/])?node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)[\\/]/;
const verdictsByFolder = new Map<string, boolean>();

/** Whether a file belongs to a Redis client. One that is installed under an alias is recognised by the name in its package.json. */
export function isClientFile(file: string): boolean {
  if (CLIENT_FILES.test(file)) return true;
  const [folder, name = ''] = PACKAGE_FOLDER.exec(file) ?? [];
  if (folder === undefined) return false;
  if (!verdictsByFolder.has(folder))
    verdictsByFolder.set(
      folder,
      CLIENTS.includes(name.replace(RELEASE_SUFFIX, '')) || CLIENTS.includes(packageNameIn(folder)),
    );
  return verdictsByFolder.get(folder) === true;
}

/** The same, with the packages that a client is made of. */
export function isClientOrDependencyFile(file: string): boolean {
  const name = PACKAGE_FOLDER.exec(file)?.[1] ?? '';
  return isClientFile(file) || CLIENT_SCOPE.test(name) || PARSERS.includes(name);
}

function packageNameIn(folder: string): string {
  try {
    const text = withRealFiles(() => readFileSync(`${folder}package.json`, 'utf8'));
    return String((JSON.parse(text) as { name?: unknown }).name);
  } catch {
    // Folders such as node_modules/.vite are not packages.
    return '';
  }
}

/** A cheap first test for a file that is being loaded. A client under an alias matches by its dependencies, such as redis-errors. */
export const POSSIBLE_CLIENT_PATH = /[\\/]node_modules[\\/](?!redis-test-cluster)[^\\/]*(?:redis|valkey)/;
