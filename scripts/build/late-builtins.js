/** Modules of Node.js that take milliseconds to load and that few clusters need: the files of every start ask for them at their use. */

const RARE = ['child_process', 'crypto', 'tls'];
const OF_EVERY_START = /^(nodes-|run-server)/;

/** @returns {import('rolldown').Plugin} */
export function lateBuiltins() {
  return {
    name: 'late-builtins',
    generateBundle(_, files) {
      for (const file of Object.values(files))
        if (file.type === 'chunk' && OF_EVERY_START.test(file.name))
          file.code = RARE.reduce(requiredAtUse, file.code);
    },
  };
}

/** @param {string} code @param {string} name */
function requiredAtUse(code, name) {
  const required = `require("node:${name}")`;
  const late = code
    .replace(`let node_${name} = ${required};\n`, '')
    .replaceAll(`node_${name}.`, `${required}.`);
  if (late.includes(`node_${name}`))
    throw new Error(`the bundler uses node:${name} in a way that is not known here`);
  return late;
}
