/** Recognizes the files of a Redis client, also if it is installed under an alias. */
import { readFileSync } from 'node:fs';
import { CLIENT } from '../../guard/clients.js';

// By value, since a test may replace it.
const read = readFileSync;
const PACKAGE_FOLDER = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+[\\/]/;
const namesByFolder = new Map<string, string>();

export function isClientFile(file: string): boolean {
  if (CLIENT.test(file)) return true;
  const folder = PACKAGE_FOLDER.exec(file)?.[0];
  if (folder === undefined) return false;
  if (!namesByFolder.has(folder)) namesByFolder.set(folder, packageNameIn(folder));
  return CLIENT.test(`/node_modules/${namesByFolder.get(folder)}/`);
}

function packageNameIn(folder: string): string {
  try {
    return String((JSON.parse(read(`${folder}package.json`, 'utf8')) as { name?: unknown }).name);
  } catch {
    // Folders such as node_modules/.vite are not packages.
    return '';
  }
}
