/** Reads the services of a Compose file, with `include` and `extends`. https://docs.docker.com/reference/compose-file/ */

import { readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { escaped, isPlainObject, show } from '../../../base/arguments.js';
import { systemWords } from '../../../server/io/system-words.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { assertSpelling, TOP_KEYS } from './keys.js';
import { type Fields, type Layer, type Path, takeMergeTags, withoutReplaced } from './merge.js';
import { respellScalars } from './scalars.js';
import { interpolate, type Lookup, parseEnvFile } from './variables.js';

interface ComposeFile {
  readonly path: string;
  /** Its relative paths begin here. */
  readonly folder: string;
  readonly document: Fields;
  /** Where it has `!reset` or `!override`. */
  readonly tagged: readonly Path[];
}

export interface Declared {
  readonly name: string;
  /** The variables of its project. */
  readonly lookUp: Lookup;
  /** Whether its files define this name. A file that includes others, or is included, may have any. */
  defines(kind: string, name: string): boolean;
  /** Those that it extends or overrides come first. @throws UnsupportedContainer */
  layers(): Layer[];
}

/** Files that include files, and services that extend services. */
const MAX_DEPTH = 20;

/** The named things of a project, which a service may take from any of its files. */
const NAMED = ['networks', 'volumes', 'configs', 'secrets'];

/** @param paths each file overrides those before it. @param folder their relative paths begin here. @throws UnsupportedContainer */
export function declaredIn(paths: readonly string[], lookUp: Lookup, folder: string, depth = 0): Declared[] {
  if (depth > MAX_DEPTH) throw new UnsupportedContainer('its files include each other without end');
  const files = paths.map((path) => readFile(path, folder));
  const all = (kind: string): Fields => Object.assign({}, ...files.map(({ document }) => document[kind]));
  const named = Object.fromEntries(NAMED.map((kind) => [kind, all(kind)]));
  const isOpen =
    depth > 0 || files.some(({ document }) => 'include' in document || !('services' in document));
  const defines = (kind: string, name: string): boolean => isOpen || Object.hasOwn(all(kind), name);
  const services = new Map<string, Declared>();
  for (const file of files) {
    const { document, tagged } = file;
    if (isPlainObject(document['services'])) assertSpelling(Object.keys(document), TOP_KEYS);
    for (const entry of listOf(document['include']))
      for (const one of includedBy(isPlainObject(entry) ? entry : { path: entry }, lookUp, folder, depth + 1))
        services.set(one.name, one);
    for (const [top, name, field] of tagged)
      if (top === 'services' && field === undefined) services.delete(String(name));
    for (const name of Object.keys(servicesOf(document))) {
      const before = services.get(name);
      const own = (): Layer[] => layersOf(name, { ...file, document: { ...document, ...named } }, lookUp, 0);
      const layers = (): Layer[] => withoutReplaced([...(before?.layers() ?? []), ...own()]);
      services.set(name, { name, lookUp: before?.lookUp ?? lookUp, defines, layers });
    }
  }
  return [...services.values()];
}

/** An entry of `include` is a project with variables of its own. Its later files override the first. */
function includedBy(entry: Fields, outer: Lookup, base: string, depth: number): Declared[] {
  const paths = (field: string): string[] =>
    listOf(entry[field]).map((path) =>
      resolve(
        base,
        interpolate(String(path), outer, () => undefined),
      ),
    );
  const [files, envFiles] = [paths('path'), paths('env_file')];
  const [folder = dirname(files[0] ?? base)] = paths('project_directory');
  return declaredIn(files, withEnvFiles(outer, folder, envFiles), folder, depth);
}

/** The outer variables, and then those of the given files, or else of the .env file in the folder. @throws UnsupportedContainer */
export function withEnvFiles(outer: Lookup, folder: string, given: readonly string[] = []): Lookup {
  // Python projects have a folder of that name.
  const usual = [join(folder, '.env')].filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const values = parseEnvFile((given.length > 0 ? given : usual).map(readText).join('\n'), outer);
  return (name) => outer(name) ?? values.get(name);
}

export function listOf(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat();
}

/** Editors on Windows write a byte-order mark, and some write UTF-16. @throws UnsupportedContainer */
export function readText(file: string): string {
  try {
    const bytes = readFileSync(file);
    if (bytes[0] === 0xfe && bytes[1] === 0xff) bytes.swap16();
    return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
  } catch (cause) {
    throw new UnsupportedContainer(`${escaped(file)} cannot be read: ${systemWords(cause)}`, { cause });
  }
}

function layersOf(name: string, file: ComposeFile, lookUp: Lookup, depth: number): Layer[] {
  const { document, folder, tagged } = file;
  const fields = servicesOf(document)[name];
  if (!isPlainObject(fields)) throw new UnsupportedContainer(`the service ${show(name)} has no definition`);
  if (depth > MAX_DEPTH) throw new UnsupportedContainer('it extends itself');
  const replaces = tagged.flatMap(([top, service, ...path]) =>
    top === 'services' && service === name && path.length > 0 ? [path] : [],
  );
  const own = { fields, folder, document, replaces };
  const base = fields['extends'];
  if (base === undefined || base === null) return [own];
  const { service, file: other } = isPlainObject(base) ? base : { service: base, file: undefined };
  const textOf = (value: unknown): string => interpolate(String(value), lookUp, () => undefined);
  const path = other === undefined ? file.path : resolve(folder, textOf(other));
  return [
    ...layersOf(
      textOf(service),
      path === file.path ? file : readFile(path, dirname(path)),
      lookUp,
      depth + 1,
    ),
    own,
  ];
}

function servicesOf(document: Fields): Fields {
  const { services } = document;
  if (isPlainObject(services)) return services;
  // The first format had them at the top.
  return Object.fromEntries(
    Object.entries(document).filter(
      ([name, one]) => !name.startsWith('x-') && ['image', 'build'].some((key) => key in Object(one)),
    ),
  );
}

function readFile(path: string, folder: string): ComposeFile {
  const text = readText(path).replace(/\r\n?/g, '\n');
  const invisible = text.includes('\u00A0')
    ? '. It has a no-break space, which YAML does not take as a space'
    : '';
  const document = parseDocument(text, { schema: 'failsafe', customTags: ['null'], merge: true });
  const [error] = document.errors;
  // The rest of its message quotes the line, which may have a password.
  const problem = error?.message.split('\n')[0]?.replace(/:$/, '');
  if (error?.code === 'MULTIPLE_DOCS') throw new UnsupportedContainer('it has several YAML documents');
  if (problem !== undefined)
    throw new UnsupportedContainer(`it is not valid YAML: ${escaped(problem)}${invisible}`);
  const tagged = takeMergeTags(document);
  respellScalars(document);
  let content: unknown;
  try {
    content = document.toJS({ maxAliasCount: 10_000 });
  } catch (cause) {
    throw new UnsupportedContainer(`it is not valid YAML: ${escaped((cause as Error).message)}${invisible}`, {
      cause,
    });
  }
  if (!isPlainObject(content)) throw new UnsupportedContainer('it has no services');
  return { path, folder, document: content, tagged };
}
