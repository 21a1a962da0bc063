/** Rewrites a throwaway checkout for `npm pack`: `node scripts/release/prepare.js REPOSITORY_URL TAG`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { publishedPages, replaceLinks } from './pages.js';

const [repository = '', tag] = process.argv.slice(2);
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
const pages = publishedPages('.');

if (!repository.startsWith('https://') || !tag)
  fail('Usage: node scripts/release/prepare.js REPOSITORY_URL TAG');
if (tag !== `v${manifest.version}`)
  fail(`The tag is ${tag}, but package.json has version ${manifest.version}.`);
if (/^## (\S+)/m.exec(pages.get('CHANGELOG.md') ?? '')?.[1] !== manifest.version)
  fail(`The first section of CHANGELOG.md must be "## ${manifest.version}".`);

// npm accepts provenance only if `repository` names the repository in which the workflow runs.
manifest.repository = { type: 'git', url: `git+${repository}.git` };
manifest.bugs ??= { url: `${repository}/issues` };
manifest.homepage ??= `${repository}#readme`;
// Only a clone and a git URL need `prepare`, and npm 12 warns of it in a tarball. `npm pack` must still build.
const { prepare, ...scripts } = manifest.scripts;
manifest.scripts = { prepack: prepare, ...scripts };
writeFileSync('package.json', `${JSON.stringify(manifest, null, 2)}\n`);

// npm shows README without the other files, and the package has no examples or older changelog.
for (const [page, text] of pages) {
  const linked = replaceLinks(page, text, (path) => {
    if (page !== 'README.md' && !/^(examples|CHANGELOG-OLDER)/.test(path)) return undefined;
    return `${repository}/${path.startsWith('docs/images/') ? 'raw' : 'blob'}/${tag}/${path}`;
  });
  writeFileSync(page, linked);
}

// The Python client says how to install the package if it is missing.
const starter = 'src/kit/remote/python/redis_test_cluster/_start.py';
writeFileSync(
  starter,
  readFileSync(starter, 'utf8').replace(
    /`npm pack` in a clone.*\.tgz`/,
    '`npm install --save-dev {PACKAGE}`',
  ),
);

/** @param {string} message */
function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
