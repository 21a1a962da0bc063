/** Bundles of this repository's sources for Node.js: importing hundreds of modules takes it several times as long as importing one. */
import { readFileSync } from 'node:fs';
import { build } from 'rolldown';

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));

/** Whatever is imported by the name of a package: not by a path, which on Windows may start with a drive. */
export const PACKAGES = /^(?![./\\]|[A-Za-z]:|(?:src|test|fixtures|scripts)[/\\])/;

/**
 * @param {string | Record<string, string>} input a source file, or several by the names that their bundles get
 * @param {import('rolldown').OutputOptions} output
 * @param {RegExp} [external] what stays an import
 * @param {import('rolldown').Plugin[]} [plugins]
 */
export async function bundle(input, output, external = PACKAGES, plugins = []) {
  await build({
    input,
    platform: 'node',
    external,
    logLevel: 'warn',
    checks: { ineffectiveDynamicImport: false, pluginTimings: false },
    transform: {
      target: 'es2022',
      define: { PACKAGE_VERSION: JSON.stringify(version) },
      // Libraries use the global, which Jest's jsdom environment lacks.
      inject: { TextDecoder: ['node:util', 'TextDecoder'] },
    },
    plugins,
    output,
  });
}
