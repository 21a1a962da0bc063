/** The fields of one Compose service, in whichever of their forms they are written. */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { posix, resolve } from 'node:path';
import { describeValue, isPlainObject } from '../../../base/arguments.js';
import { toByteString } from '../../../server/resp/byte-string.js';
import { type SplitCommand, splitCommand } from '../../../shell/compose-words.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import { CONTAINER_NAME } from '../images/image.js';
import { type Mount, MountedFiles } from '../images/mounted-files.js';
import { asList, type DeclaredProject, type DeclaredService } from './compose-file.js';
import type { Build } from './dockerfile.js';
import { readTextFile } from './documents.js';
import { isIgnored } from './keys.js';
import { type Definition, dedupeKeepingLast, type Fields } from './merge.js';
import { interpolate, readEnvFile, type VariableLookup } from './variables.js';

export interface PortMapping {
  readonly host: number;
  readonly container: number;
}

type Attachment = Mount | { readonly text: string; readonly target: string };
/** A value whose variables are replaced, and the definition that it comes from. */
type FieldValue = readonly [value: unknown, layer: Definition];

const PORTS =
  /^(?:(?:(?:\[.*\]|[\d.]+\.\d+|[\da-f]*:[\da-f:.]*)?:)??(\d+)?(?:-(\d+))?:)?(\d+)(?:-(\d+))?(?:\/(\w+))?$/i;
const LISTS = ['ports', 'volumes', 'configs', 'secrets', 'profiles', 'expose'];
const LISTS_OR_MAPS = ['environment', 'networks', 'depends_on'];
const MAX_PORT = 65_535;
/** The maximum nesting of a field's value, because a YAML anchor can refer to itself. */
const MAX_DEPTH = 10;

/**
 * A Compose service. Fields are interpolated on access, so unused ones need no variables, and any getter may
 * throw UnsupportedContainer.
 */
export class Service {
  readonly name: string;
  /** The interpolation variables that the service has used, and that are not set. */
  readonly unset = new Set<string>();
  readonly #layers: readonly Definition[];
  readonly #project: DeclaredProject;

  constructor({ name, project }: DeclaredService) {
    this.name = name;
    this.#layers = project.layersOf('services', name);
    this.#project = project;
  }

  has(field: string): boolean {
    return this.#layers.some(({ fields }) => fields[field] !== undefined && fields[field] !== null);
  }

  get keys(): string[] {
    return [...new Set(this.#layers.flatMap(({ fields }) => Object.keys(fields)))];
  }

  /**
   * The service's Compose keys that the emulation ignores, although they could affect a client under Docker.
   */
  get ignored(): string[] {
    const deploy = this.#layers.flatMap(({ fields }) => Object.keys(Object(fields['deploy'])));
    return [
      ...this.keys.filter((key) => key !== 'deploy' && isIgnored(key)),
      ...deploy.flatMap((key) => (key === 'replicas' ? [] : `deploy.${key}`)),
      ...(/^(host)?$/.test(this.text('network_mode') ?? '') ? [] : ['network_mode']),
    ];
  }

  get isOnHost(): boolean {
    return this.text('network_mode') === 'host';
  }

  /**
   * Whether the container has no network or only internal ones, so that Docker publishes none of its ports.
   */
  get isCutOff(): boolean {
    if (this.has('network_mode')) return this.text('network_mode') === 'none';
    const isInternal = (key: string): boolean => this.#settingOf('networks', key, 'internal')?.[0] === 'true';
    return this.networks !== null && this.#networkKeys.every(isInternal);
  }

  /**
   * The names of the Docker networks that the service is in, which decide the hostnames that it can resolve.
   * It is null if `extra_hosts` or `network_mode` may let it resolve further names.
   */
  get networks(): string[] | null {
    if (this.has('extra_hosts')) return null;
    if (this.has('network_mode')) return this.isOnHost ? [] : null;
    return this.#networkKeys.map((key) => String(this.#settingOf('networks', key, 'name')?.[0] ?? key));
  }

  get #networkKeys(): string[] {
    const keys = this.#all('networks').flatMap(([value]) =>
      isPlainObject(value) ? Object.keys(value) : asList(value).map(String),
    );
    return keys.length > 0 ? keys : ['default'];
  }

  text(field: string): string | undefined {
    const value = this.#last(field);
    if (typeof value === 'object') throw new UnsupportedContainer(`its ${field} is no text`);
    return value as string | undefined;
  }

  words(field: 'command' | 'entrypoint'): string[] | undefined {
    return this.#split(field)?.words;
  }

  #split(field: string): SplitCommand | undefined {
    const value = this.#last(field);
    if (value === undefined) return undefined;
    if (typeof value === 'string') return splitCommand(value, field);
    if (Array.isArray(value) && value.every((word) => typeof word === 'string')) return { words: value };
    throw new UnsupportedContainer(
      `its ${field} is neither a text nor a list of texts, in which a number needs quotes`,
    );
  }

  /** Throws for field types and container names that Compose or Docker rejects. */
  assertForms(): void {
    for (const [key, value] of this.#layers.flatMap(({ fields }) => Object.entries(fields))) {
      if (LISTS.includes(key) && value && !Array.isArray(value))
        throw new UnsupportedContainer(`its ${key} must be a list`);
      if (LISTS_OR_MAPS.includes(key) && value && typeof value !== 'object')
        throw new UnsupportedContainer(`its ${key} must be a list or a mapping`);
    }
    const name = this.text('container_name');
    if (name && !CONTAINER_NAME.test(name))
      throw new UnsupportedContainer(`${describeValue(name)} is no valid container_name`);
  }

  /**
   * Likely mistakes in the service's definition. An undefined name is only a warning, because another file of
   * the project may define it.
   */
  get warnings(): string[] {
    const namesIn = (field: string): string[] =>
      this.#layers
        .flatMap(({ fields: { [field]: value } }) =>
          isPlainObject(value) ? Object.keys(value) : asList(value),
        )
        .map((item) => (isPlainObject(item) ? (item['type'] === 'bind' ? '' : (item['source'] ?? '')) : item))
        .flatMap((item) => /^\w[\w.-]*(?=$|:\/)/.exec(String(item)) ?? []);
    const missing = ['depends_on', 'networks', 'volumes', 'configs', 'secrets'].flatMap((field) =>
      namesIn(field)
        .filter(
          (name) =>
            name !== 'default' && !this.#project.defines(field === 'depends_on' ? 'services' : field, name),
        )
        .map(
          (name) =>
            `Compose rejects this file by itself, because it does not define ${describeValue(name)}, which ${this.name} has under ${field}.`,
        ),
    );
    const cut = ['entrypoint', 'command'].flatMap((field) => {
      const operator = this.#split(field)?.endsAt;
      return operator === undefined
        ? []
        : `As in Compose, the ${field} of ${this.name} ends before ${describeValue(operator)}. Put that word in quotes, or use sh -c.`;
    });
    return [...missing, ...cut];
  }

  /**
   * Creates the file system of a new container of this service.
   * @param built the files that a Dockerfile has added to the image.
   */
  newFiles(built?: MountedFiles): MountedFiles {
    const { attachments } = this;
    const files = new MountedFiles(
      [...this.mounts, ...attachments.filter((one) => 'source' in one)],
      this.volumes,
      built,
    );
    files.makeFolder(this.text('working_dir') ?? '/');
    for (const one of attachments) if ('text' in one) files.write(one.target, toByteString(one.text));
    return files;
  }

  get profiles(): string[] {
    return [...new Set(this.#items('profiles').map(([item]) => String(item)))];
  }

  /** The number of containers that the service runs. */
  get scale(): number {
    const replicas = this.#all('deploy').flatMap(([deploy]) => Object(deploy).replicas ?? []);
    const given: unknown = this.#last('scale') ?? replicas.at(-1) ?? '1';
    if (!/^\d{1,2}$/.test(String(given)))
      throw new UnsupportedContainer(`it has ${describeValue(given)} replicas`);
    return Number(given);
  }

  /** The hostnames and IP addresses at which other services reach this service. */
  get hosts(): string[] {
    const networks = this.#all('networks').flatMap(([value]) =>
      isPlainObject(value) ? Object.values(value) : [],
    );
    const given = networks.flatMap((one) => [...asList(Object(one).aliases), Object(one).ipv4_address]);
    const hosts = [this.name, this.text('container_name'), this.text('hostname'), ...given];
    return [
      ...new Set(hosts.flatMap((host) => (typeof host === 'string' && host ? host.toLowerCase() : []))),
    ];
  }

  /** The published TCP ports, except those whose host port Docker would choose. */
  get ports(): PortMapping[] {
    const all = this.#items('ports').flatMap(([item]) => {
      const { target, published, protocol = 'tcp' } = Object(item) as Fields;
      if (isPlainObject(item) && target === undefined)
        throw new UnsupportedContainer('one of its ports has no target, or has a space after its colon');
      const text = isPlainObject(item) ? `${published ?? ''}:${target}/${protocol}` : String(item).trim();
      const [, host, hostEnd, first, last = first, kind = 'tcp'] = PORTS.exec(text) ?? [];
      if (first === undefined || [host, hostEnd, first, last].some((port) => Number(port) > MAX_PORT))
        throw new UnsupportedContainer(`${describeValue(text)} in its ports is no port mapping`);
      if (kind.toLowerCase() !== 'tcp' || !Number(host)) return [];
      // A host port range for a single container port is divided among the containers of the service.
      const step = last === first ? 0 : 1;
      const length = 1 + (step === 0 ? Number(hostEnd ?? host) - Number(host) : Number(last) - Number(first));
      return Array.from({ length }, (_, index) => ({
        host: Number(host) + index,
        container: Number(first) + step * index,
      }));
    });
    return dedupeKeepingLast(all, ({ host, container }) => `${host}:${container}`);
  }

  get variables(): [string, string][] {
    const given = this.#pairsIn(this.#all('environment'));
    const lookUp: VariableLookup = (name) => this.#project.lookUp(name) ?? given.get(name);
    const files = this.#items('env_file').map(
      ([item, { folder }]): Fields => ({ ...(isPlainObject(item) ? item : { path: item }), folder }),
    );
    const fromFiles = new Map<string, string>();
    for (const { folder, path, required, format = '' } of dedupeKeepingLast(
      files,
      (one) => `${one['folder']} ${one['path']}`,
    )) {
      const file = hostPath(String(folder), String(path));
      if (format !== '' && format !== 'raw')
        throw new UnsupportedContainer(`Compose has no env_file format ${describeValue(format)}`);
      if (existsSync(file) || !/^(false|no?|off)$/i.test(String(required)))
        readEnvFile(readTextFile(file), lookUp, fromFiles, format === 'raw');
    }
    // A name without any value also unsets the variable of an env_file.
    return withValues(new Map([...fromFiles, ...given]));
  }

  /** The `build` settings of the service, or null if it is not built from a Dockerfile. */
  get build(): Build | null {
    const builds = this.#all('build');
    const all = builds.map(([value, { folder }]): Fields => {
      const given = isPlainObject(value) ? value : { context: value };
      return 'context' in given
        ? { ...given, context: resolve(folder, String(given['context'])) }
        : { ...given, folder };
    });
    if (all.length === 0) return null;
    const last = (key: string): string | undefined => all.findLast((one) => one[key])?.[key]?.toString();
    return {
      context: String(last('context') ?? last('folder')),
      dockerfile: last('dockerfile') ?? 'Dockerfile',
      inline: last('dockerfile_inline'),
      target: last('target'),
      args: new Map(withValues(this.#pairsIn(builds.map(([value, layer]) => [Object(value).args, layer])))),
    };
  }

  /**
   * Merges mappings and lists of `name=value`. A name without a value gets that of the variable. As in Compose, only a list
   * finds the variables of an included file.
   */
  #pairsIn(values: readonly FieldValue[]): Map<string, string | undefined> {
    const pairs = new Map<string, string | undefined>();
    for (const [value, { lookUp }] of values) {
      if (isPlainObject(value))
        for (const [name, given] of Object.entries(value))
          pairs.set(name, given === null ? this.#project.lookUp(name) : String(given));
      else
        for (const [name = '', given] of asList(value).map((pair) => String(pair).split(/=(.*)/s, 2)))
          pairs.set(name, given ?? lookUp(name));
    }
    return pairs;
  }

  /** The bind mounts of the service. */
  get mounts(): Mount[] {
    return this.#volumes.filter(({ source }) => source !== '');
  }

  /** The container paths of the service's volumes and tmpfs mounts. */
  get volumes(): string[] {
    return [
      ...this.#volumes.flatMap(({ source, target }) => (source === '' ? target : [])),
      ...this.#items('tmpfs').map(([item]) => String(item).replace(/:.*/s, '')),
    ];
  }

  get #volumes(): Mount[] {
    const all = this.#items('volumes').map(([item, { folder }]) => {
      const [, short, target = item, mode = ''] = /^(.+?):(\/[^:]*)(?::([\w,]*))?$/s.exec(String(item)) ?? [];
      const given: Fields = isPlainObject(item) ? item : { source: short, target };
      const source = String(given['source'] ?? '');
      const isBind = given['type'] === 'bind' || /^[.~]|[\\/]/.test(source);
      return {
        source: isBind ? hostPath(folder, source) : '',
        target: posix.resolve('/', String(given['target'])),
        isReadOnly: given['read_only'] === 'true' || mode.split(',').includes('ro'),
      };
    });
    return dedupeKeepingLast(all, ({ target }) => target);
  }

  /** The service's `configs` and `secrets`, each as a host file or an inline text. */
  get attachments(): Attachment[] {
    const all = (['configs', 'secrets'] as const).flatMap((kind) =>
      this.#items(kind).flatMap(([item]): Attachment | [] => {
        const { source, target = source } = isPlainObject(item) ? item : { source: item, target: item };
        const [file, content, variable] = ['file', 'content', 'environment'].map((field) =>
          this.#settingOf(kind, String(source), field),
        );
        const path = String(target).replace(/^(?!\/)/, kind === 'secrets' ? '/run/secrets/' : '/');
        if (file !== undefined)
          return { source: hostPath(file[1].folder, String(file[0])), target: path, isReadOnly: true };
        const text = content?.[0] ?? variable?.[1].lookUp(String(variable[0]));
        return typeof text === 'string' ? { text, target: path } : [];
      }),
    );
    return dedupeKeepingLast(all, ({ target }) => target);
  }

  #last(field: string): unknown {
    return this.#all(field).at(-1)?.[0];
  }

  /** A field of one of the project's networks, configs or secrets. */
  #settingOf(section: string, name: string, field: string): FieldValue | undefined {
    return this.#all(field, this.#project.layersOf(section, name)).at(-1);
  }

  #all(field: string, layers = this.#layers): FieldValue[] {
    return layers
      .filter(({ fields }) => fields[field] !== undefined && fields[field] !== null)
      .map((layer) => [this.#replaced(layer.fields[field], layer.lookUp, 0), layer]);
  }

  #items(field: string): FieldValue[] {
    return this.#all(field).flatMap(([value, layer]) =>
      asList(value).map((item): FieldValue => [item, layer]),
    );
  }

  #replaced(value: unknown, lookUp: VariableLookup, depth: number): unknown {
    if (depth > MAX_DEPTH) throw new UnsupportedContainer('one of its fields contains itself');
    if (typeof value === 'string') return interpolate(value, lookUp, (name) => this.unset.add(name));
    if (Array.isArray(value)) return value.map((item) => this.#replaced(item, lookUp, depth + 1));
    if (!isPlainObject(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [name, this.#replaced(item, lookUp, depth + 1)]),
    );
  }
}

function hostPath(folder: string, path: string): string {
  return resolve(folder, path.replace(/^~/, homedir()));
}

function withValues(pairs: ReadonlyMap<string, string | undefined>): [string, string][] {
  return [...pairs].filter((pair): pair is [string, string] => pair[1] !== undefined);
}
