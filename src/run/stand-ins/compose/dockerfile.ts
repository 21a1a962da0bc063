/** Reads a Dockerfile that adds a configuration or a start script to an image. https://docs.docker.com/reference/dockerfile/ */
import { existsSync, statSync } from 'node:fs';
import { basename, posix, resolve } from 'node:path';
import { describeValue } from '../../../base/arguments.js';
import { splitCommand } from '../../../shell/compose-words.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';
import type { Mount, MountedFiles } from '../images/mounted-files.js';
import { readTextFile } from './documents.js';
import { interpolate } from './variables.js';

/** The key `build` of a service. */
export interface Build {
  readonly context: string;
  readonly dockerfile: string;
  readonly inline: string | undefined;
  readonly target: string | undefined;
  readonly args: ReadonlyMap<string, string>;
}

/** What the instructions have changed in the base image. */
export interface BuiltImage {
  command?: string[];
  entrypoint?: string[];
  folder?: string;
  readonly variables: Map<string, string>;
}

type Instruction = readonly [name: string, text: string];

const UNNOTICED = /^(EXPOSE|HEALTHCHECK|LABEL|MAINTAINER|STOPSIGNAL|USER|VOLUME)$/;

export class Dockerfile {
  /** The FROM image of the build stage. It is empty if that stage or the Dockerfile does not exist. */
  readonly base: string;
  readonly #build: Build;
  readonly #stage: readonly Instruction[];
  readonly #args = new Map<string, string>();

  /** Reads the Dockerfile of a build. It throws UnsupportedContainer if the file cannot be parsed. */
  constructor(build: Build) {
    this.#build = build;
    const file = resolve(build.context, build.dockerfile);
    const [preamble = [], ...stages] = stagesIn(build.inline ?? (existsSync(file) ? readTextFile(file) : ''));
    for (const [name, text] of preamble) if (name === 'ARG') this.#declare(this.#words(text));
    const isTarget = ([from]: Instruction[]): boolean =>
      build.target === undefined || from?.[1].endsWith(` ${build.target}`) === true;
    const [from, ...rest] = stages.findLast(isTarget) ?? [];
    this.base = this.#words(from?.[1] ?? '').find((word) => !word.startsWith('--')) ?? '';
    this.#stage = rest;
  }

  /**
   * Applies the instructions to `files`, and returns the settings of the resulting image.
   * @param run executes a RUN instruction.
   * @throws UnsupportedContainer
   */
  async apply(
    files: MountedFiles,
    run: (argv: string[], image: BuiltImage) => Promise<number>,
  ): Promise<BuiltImage> {
    const image: BuiltImage = { variables: new Map() };
    for (const [name, text] of this.#stage) {
      const words = (): string[] => this.#words(text, image.variables);
      const argv = jsonListIn(text) ?? ['/bin/sh', '-c', text];
      if (name === 'CMD') image.command = argv;
      else if (name === 'ENTRYPOINT') image.entrypoint = argv;
      else if (name === 'ARG') this.#declare(words());
      else if (name === 'ENV')
        for (const [key, value = ''] of pairsIn(words())) image.variables.set(key, value);
      else if (name === 'WORKDIR') {
        image.folder = posix.resolve(image.folder ?? '/data', ...words());
        files.makeFolder(image.folder);
      } else if (name === 'COPY' || name === 'ADD')
        files.add(this.#copies(words(), image.folder ?? '/data', files));
      else if (name === 'RUN') {
        const code = await run(argv, { ...image, variables: new Map([...this.#args, ...image.variables]) });
        if (code !== 0)
          throw new UnsupportedContainer(`a RUN instruction of its Dockerfile exits with ${code}`);
      } else if (!UNNOTICED.test(name))
        throw new UnsupportedContainer(`its Dockerfile has the instruction ${describeValue(name)}`);
    }
    return image;
  }

  #copies(words: readonly string[], folder: string, files: MountedFiles): Mount[] {
    if (words.some((word) => word.startsWith('--from')))
      throw new UnsupportedContainer('its Dockerfile copies from another image');
    const paths = words.filter((word) => !word.startsWith('--'));
    const destination = paths.pop() ?? '';
    const target = posix.resolve(folder, destination);
    const isFolder =
      /(^\.|\/\.?)$/.test(destination) || (posix.extname(target) === '' && files.hasFolder(target));
    return paths.map((path) => {
      const source = resolve(this.#build.context, `./${path}`);
      const found = statSync(source, { throwIfNoEntry: false });
      if (found === undefined)
        throw new UnsupportedContainer(
          `its Dockerfile copies ${describeValue(path)}, which is no file or folder`,
        );
      // Every copied file counts as executable, because the emulated chmod has no effect.
      return {
        source,
        target: isFolder && found.isFile() ? posix.join(target, basename(source)) : target,
        mode: 0o755,
      };
    });
  }

  #declare(words: readonly string[]): void {
    for (const [name = '', usual] of words.map((word) => word.split(/=(.*)/s))) {
      const value = this.#build.args.get(name) ?? usual;
      if (value !== undefined) this.#args.set(name, value);
    }
  }

  #words(text: string, variables?: ReadonlyMap<string, string>): string[] {
    const lookUp = (name: string): string | undefined => variables?.get(name) ?? this.#args.get(name);
    return (jsonListIn(text) ?? splitCommand(text, 'Dockerfile').words).map((word) =>
      interpolate(word, lookUp, () => undefined),
    );
  }
}

/** The instructions before the first FROM, and then those of each stage. */
function stagesIn(text: string): Instruction[][] {
  const stages: Instruction[][] = [[]];
  const joined = text.replace(/^[ \t]*#.*\r?\n?/gm, '').replace(/\\[ \t]*\r?\n/g, '');
  for (const [, word = '', rest = ''] of joined.matchAll(/^[ \t]*(\S+)(.*)/gm)) {
    if (/^from$/i.test(word)) stages.push([]);
    stages.at(-1)?.push([word.toUpperCase(), rest.trim()]);
  }
  return stages;
}

/** Parses the arguments of ENV, which are `name=value` pairs, or one name followed by its value. */
function pairsIn([first = '', ...rest]: readonly string[]): [string, string?][] {
  if (!first.includes('=')) return [[first, rest.join(' ')]];
  return [first, ...rest].map((word) => word.split(/=(.*)/s, 2) as [string, string?]);
}

function jsonListIn(text: string): string[] | undefined {
  try {
    return text.startsWith('[') ? (JSON.parse(text) as unknown[]).map(String) : undefined;
  } catch {
    // Docker treats an invalid JSON array as a shell command.
    return undefined;
  }
}
