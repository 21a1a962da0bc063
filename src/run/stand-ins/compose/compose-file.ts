/** Reads the services of a Compose file, with `include` and `extends`. https://docs.docker.com/reference/compose-file/ */

import { readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { describeValue, escapeControlCharacters, isPlainObject } from '../../../base/arguments.js';
import { ownValue } from '../../../base/own-values.js';
import { strerror } from '../../../server/io/strerror.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { assertSpelling, TOP_LEVEL_KEYS } from './keys.js';
import {
  type Fields,
  type ServiceDefinition,
  takeMergeTags,
  withoutOverriddenFields,
  type YamlPath,
} from './merge.js';
import { stringifyScalars } from './scalars.js';
import { interpolate, parseEnvFile, type VariableLookup } from './variables.js';

interface ComposeFile {
  readonly path: string;
  /** The folder against which the file's relative paths are resolved. */
  readonly folder: string;
  readonly document: Fields;
  /** The key paths at which the file has a `!reset` or `!override` tag. */
  readonly tagged: readonly YamlPath[];
}

export interface DeclaredService {
  readonly name: string;
  /** Looks up an interpolation variable of the service's Compose project. */
  readonly lookUp: VariableLookup;
  /**
   * Whether the project defines a service, network, volume, config or secret with this name. It is always
   * true for a file that includes others or is included.
   */
  defines(kind: string, name: string): boolean;
  /**
   * Returns all definitions of the service, beginning with those that it extends or overrides.
   * @throws UnsupportedContainer
   */
  layers(): ServiceDefinition[];
}

/** The maximum nesting of `include` and `extends`. */
const MAX_DEPTH = 20;

/** The top-level sections whose entries a service may refer to in any file of its project. */
const NAMED = ['networks', 'volumes', 'configs', 'secrets'];

/**
 * Returns the services that Compose files declare.
 * @param paths the files, of which each overrides those before it.
 * @param folder the base for relative paths.
 * @throws UnsupportedContainer
 */
export function readDeclaredServices(
  paths: readonly string[],
  lookUp: VariableLookup,
  folder: string,
  depth = 0,
): DeclaredService[] {
  if (depth > MAX_DEPTH) throw new UnsupportedContainer('its files include each other without end');
  const files = paths.map((path) => readFile(path, folder));
  const all = (kind: string): Fields =>
    Object.fromEntries(files.flatMap(({ document }) => Object.entries(document[kind] ?? {})));
  const named = Object.fromEntries(NAMED.map((kind) => [kind, all(kind)]));
  const isOpen =
    depth > 0 || files.some(({ document }) => 'include' in document || !('services' in document));
  const defines = (kind: string, name: string): boolean => isOpen || Object.hasOwn(all(kind), name);
  const services = new Map<string, DeclaredService>();
  for (const file of files) {
    const { document, tagged } = file;
    if (isPlainObject(document['services'])) assertSpelling(Object.keys(document), TOP_LEVEL_KEYS);
    for (const entry of asList(document['include']))
      for (const one of includedBy(isPlainObject(entry) ? entry : { path: entry }, lookUp, folder, depth + 1))
        services.set(one.name, one);
    for (const [top, name, field] of tagged)
      if (top === 'services' && field === undefined) services.delete(String(name));
    for (const name of Object.keys(servicesOf(document))) {
      const before = services.get(name);
      const own = (): ServiceDefinition[] =>
        layersOf(name, { ...file, document: { ...document, ...named } }, lookUp, 0);
      const layers = (): ServiceDefinition[] =>
        withoutOverriddenFields([...(before?.layers() ?? []), ...own()]);
      services.set(name, { name, lookUp: before?.lookUp ?? lookUp, defines, layers });
    }
  }
  return [...services.values()];
}

/**
 * Returns the services of an `include` entry, which is a project with its own variables and override files.
 */
function includedBy(entry: Fields, outer: VariableLookup, base: string, depth: number): DeclaredService[] {
  const paths = (field: string): string[] =>
    asList(entry[field]).map((path) =>
      resolve(
        base,
        interpolate(String(path), outer, () => undefined),
      ),
    );
  const [files, envFiles] = [paths('path'), paths('env_file')];
  const [folder = dirname(files[0] ?? base)] = paths('project_directory');
  return readDeclaredServices(files, withEnvFiles(outer, folder, envFiles), folder, depth);
}

/**
 * Returns a variable lookup that tries `outer`, and then the `given` env files or else the folder's .env.
 * @throws UnsupportedContainer
 */
export function withEnvFiles(
  outer: VariableLookup,
  folder: string,
  given: readonly string[] = [],
): VariableLookup {
  // .env must be a file, because Python projects often have a folder of that name.
  const usual = [join(folder, '.env')].filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const values = parseEnvFile((given.length > 0 ? given : usual).map(readTextFile).join('\n'), outer);
  return (name) => outer(name) ?? values.get(name);
}

export function asList(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat();
}

/**
 * Reads a text file, allowing for the byte-order mark and UTF-16 that editors on Windows write.
 * @throws UnsupportedContainer
 */
export function readTextFile(file: string): string {
  try {
    const bytes = readFileSync(file);
    if (bytes[0] === 0xfe && bytes[1] === 0xff) bytes.swap16();
    return bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
  } catch (cause) {
    throw new UnsupportedContainer(`${escapeControlCharacters(file)} cannot be read: ${strerror(cause)}`, {
      cause,
    });
  }
}

function layersOf(
  name: string,
  file: ComposeFile,
  lookUp: VariableLookup,
  depth: number,
): ServiceDefinition[] {
  const { document, folder, tagged } = file;
  const fields = ownValue(servicesOf(document), name);
  if (!isPlainObject(fields))
    throw new UnsupportedContainer(`the service ${describeValue(name)} has no definition`);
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
  // Version 1 of the Compose format has its services at the top level.
  return Object.fromEntries(
    Object.entries(document).filter(
      ([name, one]) => !name.startsWith('x-') && ['image', 'build'].some((key) => key in Object(one)),
    ),
  );
}

function readFile(path: string, folder: string): ComposeFile {
  const text = readTextFile(path).replace(/\r\n?/g, '\n');
  const invisible = text.includes('\u00A0')
    ? '. It has a no-break space, which YAML does not take as a space'
    : '';
  const document = parseDocument(text, { schema: 'failsafe', customTags: ['null'], merge: true });
  const [error] = document.errors;
  // Only the first line of the YAML error is kept, because the rest quotes source that may contain a
  // password.
  const problem = error?.message.split('\n')[0]?.replace(/:$/, '');
  if (error?.code === 'MULTIPLE_DOCS') throw new UnsupportedContainer('it has several YAML documents');
  if (problem !== undefined)
    throw new UnsupportedContainer(`it is not valid YAML: ${escapeControlCharacters(problem)}${invisible}`);
  const tagged = takeMergeTags(document);
  stringifyScalars(document);
  let content: unknown;
  try {
    content = document.toJS({ maxAliasCount: 10_000 });
  } catch (cause) {
    throw new UnsupportedContainer(
      `it is not valid YAML: ${escapeControlCharacters((cause as Error).message)}${invisible}`,
      {
        cause,
      },
    );
  }
  if (!isPlainObject(content)) throw new UnsupportedContainer('it has no services');
  return { path, folder, document: content, tagged };
}
