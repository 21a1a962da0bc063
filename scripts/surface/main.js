/**
 * `npm run surface` compares what the built package offers with public-surface.txt; `npm run surface -- --write` records
 * additions. Neither accepts a removal: that takes deleting the line from the file, where a review sees it.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { commandLineLines } from './command-line.js';
import { declarationLines } from './declarations.js';
import { routeLines } from './routes.js';

const { values } = parseArgs({
  options: {
    write: { type: 'boolean', default: false },
    package: { type: 'string', default: '.' },
    report: { type: 'string', default: join(import.meta.dirname, 'public-surface.txt') },
  },
});

const recorded = new Set(readFileSync(values.report, 'utf8').split(/\r?\n/).filter(Boolean));
const current = new Set((await surfaceOf(values.package)).sort());
const removed = [...recorded].filter((line) => !current.has(line));
const added = [...current].filter((line) => !recorded.has(line));

if (removed.length > 0)
  fail('-', removed, 'Released programs may depend on these lines. Restore what they describe.');
else if (values.write) writeFileSync(values.report, `${[...current].join('\n')}\n`);
else if (added.length > 0) fail('+', added, 'Record these additions with: npm run surface -- --write');
process.stdout.write(
  `Public surface: ${current.size} lines, ${added.length} added, ${removed.length} removed.\n`,
);

/** @param {string} sign @param {string[]} lines @param {string} advice */
function fail(sign, lines, advice) {
  process.stdout.write(`${lines.map((line) => `${sign} ${line}\n`).join('')}${advice}\n`);
  process.exitCode = 1;
}

/** @param {string} folder */
async function surfaceOf(folder) {
  const require = createRequire(resolve(folder, 'package.json'));
  const manifest = require(resolve(folder, 'package.json'));
  /** @type {Record<string, string>} */
  const declarations = {};
  const lines = [];
  for (const [entry, target] of Object.entries(manifest.exports)) {
    lines.push(`entry ${entry}`);
    const { types } = target.import ?? target;
    if (types !== undefined) declarations[entry] = resolve(folder, types);
    if (target.require === undefined) continue;
    const imported = await import(pathToFileURL(resolve(folder, target.import.default)).href);
    for (const name of Object.keys(imported)) lines.push(`import ${entry} ${name}`);
    for (const name of Object.keys(require(target.require.default))) lines.push(`require ${entry} ${name}`);
  }
  return [
    ...lines,
    ...declarationLines(declarations, recorded),
    ...commandLineLines(resolve(folder, manifest.bin[manifest.name])),
    ...(await routeLines(require(manifest.main))),
  ];
}
