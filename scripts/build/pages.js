/** Bundles the web UI and the playground, each into one self-contained HTML file. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { rolldown } from 'rolldown';

const root = resolve(import.meta.dirname, '../..');
const folder = join(root, 'src/web-ui');

/** The Content Security Policy: scripts and styles are inline, and the page may connect only to its own origin. */
const POLICY =
  "default-src 'none'; script-src 'unsafe-inline' 'wasm-unsafe-eval'; style-src 'unsafe-inline'; connect-src 'self'; img-src data:";

/** @param {string} entry @param {import('rolldown').InputOptions} options */
async function scriptOf(entry, options) {
  const bundle = await rolldown({
    input: join(folder, entry),
    platform: 'browser',
    tsconfig: join(folder, 'tsconfig.json'),
    logLevel: 'silent',
    ...options,
  });
  const { output } = await bundle.generate({ format: 'iife', minify: true, codeSplitting: false });
  await bundle.close();
  return `<script>${output[0].code.replaceAll('</script', '<\\/script')}</script>`;
}

/** @param {string[]} entries each after the one before @param {string} target @param {import('rolldown').InputOptions} options @param {string[]} files of packages that it needs */
async function buildPage(entries, target, options = {}, files = []) {
  const scripts = files.map(fileIn);
  for (const entry of entries) scripts.push(await scriptOf(entry, options));
  const style = ['style.css', 'parts/keys.css', 'exploration/style.css']
    .map((file) => readFileSync(join(folder, file), 'utf8'))
    .join('');
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<link rel="icon" href="data:,">
<title>redis-test-cluster</title>
<style>${style}</style>
</head>
<body>
<noscript>This page shows a cluster by JavaScript.</noscript>
<!--data-->
${scripts.join('\n')}
</body>
</html>
`;
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, html);
}

/**
 * Embeds a file in a script element of a type that browsers do not parse, so it costs nothing until it is read.
 * @param {string} name
 */
function fileIn(name) {
  const content = readFileSync(join(root, 'node_modules', name)).toString('base64');
  return `<script type="application/octet-stream" id="${name}">${content}</script>`;
}

/**
 * The nodes do no IO. This plugin replaces the Node.js modules that the code around them imports with browser
 * versions.
 */
const inBrowser = {
  name: 'in-browser',
  resolveId: (/** @type {string} */ source) =>
    source.startsWith('node:') ||
    source === 'get-port' ||
    ['assert', 'string_decoder', 'util'].includes(source)
      ? join(folder, 'playground/node-modules.ts')
      : null,
};

/** @param {import('rolldown').Plugin[]} plugins @param {string} dist */
export async function buildPages(plugins, dist) {
  await buildPage(['main.tsx'], join(dist, 'page/index.html'), { plugins });
  await buildPage(
    ['playground/globals.ts', 'playground/main.tsx'],
    join(dist, 'playground/index.html'),
    { plugins: [inBrowser, ...plugins], shimMissingExports: true },
    ['wasmoon-lua5.1/dist/liblua5.1.wasm'],
  );
}
