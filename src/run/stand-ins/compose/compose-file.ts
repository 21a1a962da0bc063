/** Reads the services of a Compose project, with `include` and `extends`. https://docs.docker.com/reference/compose-file/ */

import { statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { describeValue, isPlainObject } from '../../../base/arguments.js';
import { ownValue } from '../../../base/own-values.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { type ComposeDocument, readDocuments, readTextFile } from './documents.js';
import { assertSpelling, TOP_LEVEL_KEYS } from './keys.js';
import { type Definition, type Fields, withoutOverriddenFields } from './merge.js';
import { interpolate, readEnvFile, type VariableLookup } from './variables.js';

/** The top-level sections whose entries belong to the whole project, whichever file defines them. */
const SECTIONS = ['services', 'networks', 'volumes', 'configs', 'secrets'];

/** The maximum nesting of `include` and `extends`. */
const MAX_DEPTH = 20;

/** The folder and the variables that apply to a file. An included file has its own. */
type Place = Pick<Definition, 'folder' | 'lookUp'>;

/** By section and name, a function that returns the definitions of an entry. A service that is not needed may be broken. */
type Entries = Map<string, Map<string, () => Definition[]>>;

export interface DeclaredService {
  readonly name: string;
  readonly project: DeclaredProject;
}

/** What the Compose files of a project declare. */
export class DeclaredProject {
  /** Looks up a variable of the shell, of the project's env files, or of Compose itself. */
  readonly lookUp: VariableLookup;
  readonly #entries: Entries;
  /** Version 1 of the format defines no networks or volumes. */
  readonly #isVersion1: boolean;

  /**
   * @param paths the files, of which each overrides those before it.
   * @throws UnsupportedContainer
   */
  constructor(paths: readonly string[], shell: VariableLookup) {
    const folder = dirname(paths[0] ?? '');
    const envFiles = (shell('COMPOSE_ENV_FILES') ?? '').split(',').filter(Boolean);
    const isDisabled = /^(1|t|true)$/i.test(shell('COMPOSE_DISABLE_ENV_FILE') ?? '');
    const given = isDisabled && envFiles.length === 0 ? shell : withEnvFiles(shell, folder, envFiles);
    const documents = paths.flatMap(readDocuments);
    if (documents.length === 0) throw new UnsupportedContainer('it has no services');
    this.lookUp = (name) =>
      name === 'COMPOSE_PROJECT_NAME'
        ? given(name) || projectNameOf(documents, { folder, lookUp: given })
        : given(name);
    this.#entries = entriesOf(documents, { folder, lookUp: this.lookUp }, 0);
    this.#isVersion1 = documents.every(({ content }) => !('services' in content || 'include' in content));
  }

  get services(): DeclaredService[] {
    return [...(this.#entries.get('services')?.keys() ?? [])].map((name) => ({ name, project: this }));
  }

  /** Whether the project has a service, network, volume, config or secret with this name. */
  defines(section: string, name: string): boolean {
    return this.#isVersion1 || this.#entries.get(section)?.has(name) === true;
  }

  /**
   * Returns all definitions of such an entry, beginning with those that it extends or overrides.
   * @throws UnsupportedContainer
   */
  layersOf(section: string, name: string): Definition[] {
    return this.#entries.get(section)?.get(name)?.() ?? [];
  }
}

function projectNameOf(documents: readonly ComposeDocument[], place: Place): string {
  const name = documents.findLast(({ content }) => content['name'])?.content['name'];
  return (name === undefined ? basename(place.folder) : textOf(name, place))
    .toLowerCase()
    .replace(/[^\w-]/g, '')
    .replace(/^[_-]+/, '');
}

function entriesOf(documents: readonly ComposeDocument[], place: Place, depth: number): Entries {
  if (depth > MAX_DEPTH) throw new UnsupportedContainer('its files include each other without end');
  const entries: Entries = new Map();
  for (const document of documents) {
    const { content, tagged } = document;
    if (isPlainObject(content['services'])) assertSpelling(Object.keys(content), TOP_LEVEL_KEYS);
    const included = asList(content['include']).map((entry) =>
      includedBy(isPlainObject(entry) ? entry : { path: entry }, place, depth + 1),
    );
    for (const section of SECTIONS) {
      const named = new Map([entries, ...included].flatMap((from) => [...(from.get(section) ?? [])]));
      entries.set(section, named);
      for (const [top, name, field] of tagged) {
        if (top !== section || field !== undefined) continue;
        if (name === undefined) named.clear();
        else named.delete(name);
      }
      for (const [name, fields] of Object.entries(sectionOf(content, section))) {
        const before = named.get(name);
        // An empty entry overrides nothing.
        if (fields === null && before !== undefined) continue;
        const own = (): Definition[] =>
          section === 'services'
            ? serviceLayersOf(name, [document], place, 0)
            : [definitionOf(document, section, name, place)];
        named.set(name, () => withoutOverriddenFields([...(before?.() ?? []), ...own()]));
      }
    }
  }
  return entries;
}

/** Returns the entries of an `include`, which has its own variables and override files. */
function includedBy(entry: Fields, outer: Place, depth: number): Entries {
  const paths = (field: string): string[] =>
    asList(entry[field]).map((path) => resolve(outer.folder, textOf(path, outer)));
  const files = paths('path');
  const [folder = dirname(files[0] ?? outer.folder)] = paths('project_directory');
  const lookUp = withEnvFiles(outer.lookUp, folder, paths('env_file'));
  return entriesOf(files.flatMap(readDocuments), { folder, lookUp }, depth);
}

/** Returns a variable lookup that tries `outer`, and then the `given` env files or else the folder's .env. */
function withEnvFiles(outer: VariableLookup, folder: string, given: readonly string[]): VariableLookup {
  // .env must be a file, because Python projects often have a folder of that name.
  const usual = [join(folder, '.env')].filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const values = new Map<string, string>();
  for (const path of given.length > 0 ? given : usual) readEnvFile(readTextFile(path), outer, values);
  return (name) => outer(name) ?? values.get(name);
}

export function asList(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat();
}

function textOf(value: unknown, { lookUp }: Place): string {
  return interpolate(String(value), lookUp, () => undefined);
}

/** Returns the definitions of a service in these documents, each after those that it extends. */
function serviceLayersOf(
  name: string,
  documents: readonly ComposeDocument[],
  place: Place,
  depth: number,
): Definition[] {
  const defining = documents.filter(({ content }) =>
    isPlainObject(ownValue(sectionOf(content, 'services'), name)),
  );
  if (defining.length === 0)
    throw new UnsupportedContainer(`the service ${describeValue(name)} has no definition`);
  if (depth > MAX_DEPTH) throw new UnsupportedContainer('it extends itself');
  return defining.flatMap((document) => {
    const own = definitionOf(document, 'services', name, place);
    const base = own.fields['extends'];
    if (base === undefined || base === null) return own;
    const { service, file } = isPlainObject(base) ? base : { service: base, file: undefined };
    const path = file === undefined ? document.path : resolve(place.folder, textOf(file, place));
    const layers =
      path === document.path
        ? serviceLayersOf(textOf(service, place), documents, place, depth + 1)
        : serviceLayersOf(
            textOf(service, place),
            readDocuments(path),
            { ...place, folder: dirname(path) },
            depth + 1,
          );
    // The tags of an extended service do not reach the earlier definitions of this one.
    return [...withoutOverriddenFields(layers).map((layer) => ({ ...layer, replaces: [] })), own];
  });
}

function definitionOf(
  { content, tagged }: ComposeDocument,
  section: string,
  name: string,
  place: Place,
): Definition {
  const replaces = tagged.flatMap(([top, entry, ...path]) =>
    top === section && entry === name && path.length > 0 ? [path] : [],
  );
  return { ...place, fields: Object(ownValue(sectionOf(content, section), name)), replaces };
}

function sectionOf(content: Fields, section: string): Fields {
  const entries = content[section];
  if (isPlainObject(entries)) return entries;
  // Version 1 of the Compose format has its services at the top level.
  return Object.fromEntries(
    Object.entries(section === 'services' ? content : {}).filter(
      ([name, one]) => !name.startsWith('x-') && ['image', 'build'].some((key) => key in Object(one)),
    ),
  );
}
