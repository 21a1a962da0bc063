/**
 * The bundler gives each file of a CommonJS build its exports by getters, as a variable might change. Nearly all are constants: these
 * become plain properties, which are made and read several times as fast.
 */

/** How the bundler writes an export. */
const GETTER =
  /^Object\.defineProperty\(exports, ("[^"]+"), \{\n\tenumerable: true,\n\tget: function\(\) \{\n\t\treturn ([\w$]+);\n\t\}\n\}\);$/gm;

/** @returns {import('rolldown').Plugin} */
export function plainExports() {
  return {
    name: 'plain-exports',
    generateBundle(_, files) {
      for (const file of Object.values(files))
        if (file.type === 'chunk') file.code = withPlainExports(file.code);
    },
  };
}

/** @param {string} code */
function withPlainExports(code) {
  const variables = new Set(Array.from(code.matchAll(/^let ([\w$]+)/gm), ([, name]) => name));
  return code.replace(GETTER, (getter, exported, name) =>
    variables.has(name) ? getter : `exports[${exported}] = ${name};`,
  );
}
