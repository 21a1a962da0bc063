/** Reads the services of a Compose file, with `include` and `extends`. https://docs.docker.com/reference/compose-file/ */
import { readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { escaped, isPlainObject, show } from '../../../base/arguments.js';
import { systemWords } from '../../../server/io/system-words.js';
import { Lacking } from '../images/lacking.js';
import { assertSpelling, TOP_KEYS } from './keys.js';
import { respellScalars } from './scalars.js';
import { interpolate, type Lookup, parseEnvFile } from './variables.js';

export type Fields = Readonly<Record<string, unknown>>;

/** A service as it is written, before its variables are replaced. */
export interface Layer {
  readonly fields: Fields;
  /** Its relative paths begin here. */
  readonly folder: string;
  /** The whole file, which has its `configs` and `secrets`. */
  readonly document: Fields;
}

export interface Declared {
  readonly name: string;
  /** The variables of its project. */
  readonly lookUp: Lookup;
  /** Whether its file defines this name. One that includes others, or is included, may have any. */
  defines(kind: string, name: string): boolean;
  /** Those that it extends come first. @throws Lacking */
  layers(): Layer[];
}

/** Files that include files, and services that extend services. */
const MAX_DEPTH = 20;

/** @param folder its relative paths begin here. @throws Lacking */
export function declaredIn(file: string, lookUp: Lookup, folder = dirname(file), depth = 0): Declared[] {
  if (depth > MAX_DEPTH) throw new Lacking('its files include each other without end');
  const document = documentOf(file);
  if (isPlainObject(document['services'])) assertSpelling(Object.keys(document), TOP_KEYS);
  const included = listOf(document['include']).flatMap((one) =>
    includedBy(isPlainObject(one) ? one : { path: one }, lookUp, folder, depth + 1),
  );
  const own = Object.keys(servicesOf(document)).map((name) => ({
    name,
    lookUp,
    defines: (kind: string, other: string) =>
      depth > 0 ||
      'include' in document ||
      !('services' in document) ||
      Object.hasOwn(Object(document[kind]), other),
    layers: () => layersOf(name, document, file, folder, 0),
  }));
  // Two files may include the same one.
  return [...new Map([...included, ...own].map((one) => [one.name, one])).values()];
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
  const lookUp = withEnvFiles(outer, folder, envFiles);
  const all = files.flatMap((file) => declaredIn(file, lookUp, folder, depth));
  return all.map((one) => ({
    ...one,
    layers: () => all.flatMap(({ name, layers }) => (name === one.name ? layers() : [])),
  }));
}

/** The outer variables, and then those of the given files, or else of the .env file in the folder. @throws Lacking */
export function withEnvFiles(outer: Lookup, folder: string, given: readonly string[] = []): Lookup {
  // Python projects have a folder of that name.
  const usual = [join(folder, '.env')].filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const values = parseEnvFile((given.length > 0 ? given : usual).map(readText).join('\n'), outer);
  return (name) => outer(name) ?? values.get(name);
}

export function listOf(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat();
}

/** Editors on Windows write a byte-order mark, and some write UTF-16. @throws Lacking */
export function readText(file: string): string {
  try {
    const bytes = readFileSync(file);
    if (bytes[0] === 0xfe && bytes[1] === 0xff) bytes.swap16();
    return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
  } catch (cause) {
    throw new Lacking(`${escaped(file)} cannot be read: ${systemWords(cause)}`, { cause });
  }
}

function layersOf(name: string, document: Fields, file: string, folder: string, depth: number): Layer[] {
  const fields = servicesOf(document)[name];
  if (!isPlainObject(fields)) throw new Lacking(`the service ${show(name)} has no definition`);
  if (depth > MAX_DEPTH) throw new Lacking('it extends itself');
  const own = { fields, folder, document };
  const base = fields['extends'];
  if (base === undefined || base === null) return [own];
  const { service, file: other } = isPlainObject(base) ? base : { service: base, file: undefined };
  const path = other === undefined ? file : resolve(own.folder, String(other));
  const [itsDocument, itsFolder] = path === file ? [document, folder] : [documentOf(path), dirname(path)];
  return [...layersOf(String(service), itsDocument, path, itsFolder, depth + 1), own];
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

function documentOf(file: string): Fields {
  const text = readText(file).replace(/\r\n?/g, '\n');
  const invisible = text.includes('\u00A0')
    ? '. It has a no-break space, which YAML does not take as a space'
    : '';
  const document = parseDocument(text, { schema: 'failsafe', customTags: ['null'], merge: true });
  const [error] = document.errors;
  // The rest of its message quotes the line, which may have a password.
  const problem = error?.message.split('\n')[0]?.replace(/:$/, '');
  if (error?.code === 'MULTIPLE_DOCS') throw new Lacking('it has several YAML documents');
  if (problem !== undefined) throw new Lacking(`it is not valid YAML: ${escaped(problem)}${invisible}`);
  respellScalars(document);
  let content: unknown;
  try {
    content = document.toJS({ maxAliasCount: 10_000 });
  } catch (cause) {
    throw new Lacking(`it is not valid YAML: ${escaped((cause as Error).message)}${invisible}`, { cause });
  }
  if (!isPlainObject(content)) throw new Lacking('it has no services');
  return content;
}
