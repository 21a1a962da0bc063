/** The pages of the manual as npm and the site show them. It imports only modules of Node.js. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { filesIn } from '../build/cache.js';

/** @param {string} root @returns {Map<string, string>} the texts by their paths, without the steps to install from a clone */
export function publishedPages(root) {
  const paths = ['README.md', 'CHANGELOG.md', 'CHANGELOG-OLDER.md', 'docs', 'examples/README.md'].flatMap(
    (path) => filesIn(root, path),
  );
  return new Map(
    paths
      .filter((path) => path.endsWith('.md'))
      .map((path) => [path, withPlainInstall(readFileSync(join(root, path), 'utf8'))]),
  );
}

/** @param {string} text */
function withPlainInstall(text) {
  return text
    .replace(/<!-- clone -->.*?<!-- \/clone -->\n*/gs, '')
    .replace(/^\| The package is not on npm.*\n/m, '')
    .replace(/[\w./]*\/redis-test-cluster-[\w.*]+\.tgz/g, 'redis-test-cluster');
}

/**
 * Replaces the relative links of a page, outside of its code.
 * @param {string} page its path
 * @param {string} text
 * @param {(path: string) => string | undefined} targetOf gets the path from the repository's root. Undefined keeps the link.
 */
export function replaceLinks(page, text, targetOf) {
  return text.replace(/^```.*?^```|`[^`\n]+`|\]\(([^)#:\s]+)(?=[)#])/gms, (whole, link) =>
    link === undefined
      ? whole
      : `](${targetOf(posix.join(posix.dirname(page), link).replace(/\/$/, '')) ?? link}`,
  );
}
