/**
 * Synchronous lazy loading, for callers that cannot `await import()`. The source imports a lazy module like any other; in the
 * package the import resolves to a stub that requires the module's file on use. Classes and constants are the real ones.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, relative, resolve } from 'node:path';
import { parseSync } from 'rolldown/utils';

const PART = '\0part:';
const STUB = '\0stub:';

/**
 * @param {Readonly<Record<string, readonly string[]>>} parts modules below src/, by the name of the file they share
 * @param {readonly string[]} builtins modules of Node.js
 * @param {readonly string[]} perThread modules below src/ that are built apart, into the folder `thread`
 * @returns the plugin, and an entry point for each part
 */
export function lazyImports(parts, builtins, perThread = []) {
  const apart = perThread.map((path) => resolve('src', `${path}.ts`));
  const modules = Object.entries(parts).flatMap(([part, paths]) =>
    paths.map((path) => ({ part, file: resolve('src', `${path}.ts`) })),
  );
  const partOf = new Map(modules.map(({ file, part }) => [file, part]));

  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'lazy-imports',
    resolveId(source, importer, { kind }) {
      if (source.startsWith(PART)) return source;
      if (importer === undefined) return null;
      if (importer.startsWith(STUB)) return { id: source, external: true };
      if (kind !== 'import-statement') return null;
      if (builtins.includes(source)) return stubId(source);
      if (!source.startsWith('.')) return null;
      const file = resolve(dirname(importer), source.replace(/\.js$/, '.ts'));
      return apart.includes(file) || (partOf.has(file) && partOf.get(file) !== partOf.get(importer))
        ? stubId(relative('.', file))
        : null;
    },
    load(id) {
      if (id.startsWith(PART))
        return modules
          .flatMap(({ part, file }, index) =>
            PART + part === id ? `export * as m${index} from ${JSON.stringify(file)};` : [],
          )
          .join('\n');
      if (!id.startsWith(STUB)) return null;
      const target = id.slice(STUB.length, -'.cjs'.length);
      if (apart.includes(resolve(target)))
        return stub(`require('../thread/${basename(target, '.ts')}.cjs')`, ...exportsOf(target));
      const index = modules.findIndex(({ file }) => file === resolve(target));
      return index < 0
        ? stub(`require('${target}')`, Object.keys(createRequire(import.meta.url)(target)))
        : stub(`require('./${partOf.get(resolve(target))}.cjs').m${index}`, ...exportsOf(target));
    },
  };
  return { plugin, entries: Object.fromEntries(Object.keys(parts).map((part) => [part, PART + part])) };
}

/** The bundler prints the id in a comment, so it must not be an absolute path. @param {string} target */
function stubId(target) {
  return { id: `${STUB}${target}.cjs`, moduleSideEffects: false };
}

/**
 * @param {string} load an expression @param {readonly string[]} names
 * @param {readonly unknown[]} functions these load the module only when they are called, so tables may refer to them
 */
function stub(load, names, functions = []) {
  const members = names.map((name) =>
    functions.includes(name)
      ? `${name}: (...args) => load().${name}(...args)`
      : `get ${name}() { return load().${name}; }`,
  );
  return `let loaded;\nconst load = () => (loaded ??= ${load});\nmodule.exports = { ${members.join(',\n')} };`;
}

/** @param {string} file @returns {[names: string[], functions: unknown[]]} */
function exportsOf(file) {
  const { module, program } = parseSync(file, readFileSync(file, 'utf8'));
  const values = module.staticExports.flatMap(({ entries }) => entries).filter(({ isType }) => !isType);
  const names = values.map(({ exportName: { name } }) => {
    if (name === null) throw new Error(`${file} is loaded lazily, so each of its exports needs a name`);
    return name;
  });
  const functions = program.body.flatMap((node) =>
    node.type === 'ExportNamedDeclaration' && node.declaration?.type === 'FunctionDeclaration'
      ? node.declaration.id?.name
      : [],
  );
  return [names, functions];
}
