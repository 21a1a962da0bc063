/**
 * What the published package loads at its first use. The sources import it like everything else; here each such import becomes a
 * stand-in, and what is reached by stand-ins only lands in files of its own.
 */
import { readFileSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { parseSync } from 'rolldown/utils';
import { lateClass } from './late-class.js';

/**
 * @typedef {object} Part
 * @property {string} folder in it the modules import each other as usual.
 * @property {readonly string[]} entries the modules that others import. They get functions and classes only (and types): a constant
 *   has to be there at once.
 */

const PART = '\0part/';
const STAND_IN = '\0stand-in:';
const LATE_CLASS = '\0late-class';
const PACKAGE = '\0package:';
const TEST_KIT =
  /[\\/]src[\\/](protocol|backends|testkit|topologies|report|control|start|simulation|explore|remote)[\\/]/;
/** How the bundler writes `requiredLater(import(...))` in CommonJS. */
const REQUIRED_LATER = /requiredLater\(Promise\.resolve\(\)\.then\(\(\) => (require\("[^"]*"\))\)\)/g;

/**
 * @param {Readonly<Record<string, Part>>} parts The first of them is what most others are of use to.
 * @param {readonly string[]} packages of others, each a class.
 * @returns for a bundle in CommonJS, which can load synchronously: the plugin, and what belongs in one file each.
 */
export function loadLate(parts, packages) {
  /** @type {Map<string, { name: string, folder: string, index: number }>} */
  const places = new Map();
  for (const [name, { folder, entries }] of Object.entries(parts)) {
    for (const [index, entry] of entries.entries())
      places.set(resolve(folder, `${entry}.ts`), { name, folder: resolve(folder) + sep, index });
  }
  const [first = ''] = Object.keys(parts);
  /** @type {Set<string>} */
  const atOnce = new Set();
  /** @type {Set<string>} */
  const withFirst = new Set();

  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'load-late',
    resolveId(source, importer) {
      if (source.startsWith(PART) || source === LATE_CLASS) return source;
      if (packages.includes(source))
        return importer === PACKAGE + source ? { id: source, external: true } : PACKAGE + source;
      if (!source.startsWith('.') || importer === undefined || importer.startsWith(PART)) return null;
      const file = resolve(dirname(importer), source.replace(/\.js$/, '.ts'));
      const place = places.get(file);
      if (place === undefined) return null;
      const isInside = place.name === first ? TEST_KIT.test(importer) : importer.startsWith(place.folder);
      return isInside ? null : STAND_IN + file;
    },
    load(id) {
      if (id === LATE_CLASS) return `export ${lateClass}`;
      if (id.startsWith(PACKAGE))
        return `import { lateClass } from ${JSON.stringify(LATE_CLASS)};
export default lateClass(() => require(${JSON.stringify(id.slice(PACKAGE.length))}));`;
      if (id.startsWith(PART)) {
        const part = parts[id.slice(PART.length)];
        const modules = part?.entries.map((entry) => resolve(part.folder, `${entry}.ts`)) ?? [];
        return modules
          .map((module, index) => `export * as part${index} from ${JSON.stringify(module)};`)
          .join('\n');
      }
      const place = id.startsWith(STAND_IN) ? places.get(id.slice(STAND_IN.length)) : undefined;
      return place === undefined ? null : standIn(id.slice(STAND_IN.length), place);
    },
    buildEnd() {
      /** @param {string[]} begin @param {Set<string>} needed */
      const collect = (begin, needed) => {
        for (const id of begin) needed.add(id);
        for (const id of needed)
          for (const each of this.getModuleInfo(id)?.importedIds ?? [])
            if (!atOnce.has(each)) needed.add(each);
      };
      const entries = [...this.getModuleIds()].filter((id) => this.getModuleInfo(id)?.isEntry);
      collect(entries, atOnce);
      for (const id of entries) atOnce.delete(id);
      collect([PART + first], withFirst);
      withFirst.delete(PART + first);
    },
    renderChunk(code) {
      const rendered = code.replace(REQUIRED_LATER, '$1');
      if (rendered.includes('requiredLater('))
        throw new Error('the bundler writes import() in a way that REQUIRED_LATER does not know');
      return { code: rendered, map: null };
    },
  };
  return {
    plugin,
    groups: [
      { name: 'common', test: (/** @type {string} */ id) => atOnce.has(id), priority: 2 },
      // A node that is a server of its own needs nothing of the test kit.
      {
        name: `${first}-alone`,
        test: (/** @type {string} */ id) => withFirst.has(id) && !TEST_KIT.test(id),
        priority: 1,
      },
      { name: `${first}-and-more`, test: (/** @type {string} */ id) => withFirst.has(id) },
    ],
  };
}

/** @param {string} file @param {{ name: string, index: number }} place */
function standIn(file, { name: part, index }) {
  const lines = exportsOf(file).map(({ name, isClass }) =>
    isClass
      ? `export const ${name} = /* @__PURE__ */ lateClass(() => load().${name});`
      : `export function ${name}(...args) { return load().${name}(...args); }`,
  );
  return [
    `import { lateClass } from ${JSON.stringify(LATE_CLASS)};`,
    'let loaded;',
    `const load = () => (loaded ??= requiredLater(import(${JSON.stringify(PART + part)})).part${index});`,
    ...lines,
  ].join('\n');
}

/** A constant is missing here, which fails the build where somebody imports it. @param {string} file */
function exportsOf(file) {
  const names = [];
  for (const statement of parseSync(file, readFileSync(file, 'utf8')).program.body) {
    if (statement.type !== 'ExportNamedDeclaration') continue;
    const { declaration } = statement;
    if (declaration?.type === 'FunctionDeclaration' || declaration?.type === 'ClassDeclaration')
      names.push({ name: declaration.id?.name, isClass: declaration.type === 'ClassDeclaration' });
  }
  return names;
}
