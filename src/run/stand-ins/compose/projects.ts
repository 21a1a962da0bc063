/** Finds the Compose files that have Redis services, for a suite that has been started without them. */
import { type Dirent, existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { textOfFile } from '../images/mounted-files.js';
import type { ServiceAddresses } from './compose.js';

export interface ComposeProject {
  /** The paths of the main Compose file and its override file. */
  readonly files: readonly string[];
  /** Suggested values for the image variables that the Compose file expects from a script or a Makefile. */
  readonly variables: Readonly<Record<string, string>>;
  /** The topology that the project serves at each port. */
  readonly topologies: ReadonlyMap<number, ServiceAddresses['topology']>;
}

/** How far the search goes below the working directory, and below the folders above it. */
const [DEPTH, DEPTH_ABOVE] = [3, 1];
const NOT_SEARCHED = /^(node_modules|dist|coverage|\.(?!docker|devcontainer|github|ci).*)$/;

/** Finds the Compose projects from a folder up to the root of its repository, nearest first. */
export async function composeProjectsFrom(start: string): Promise<ComposeProject[]> {
  const candidates = [...yamlFilesIn(start, DEPTH), ...filesAbove(start)];
  const projects: ComposeProject[] = [];
  for (const file of new Set(candidates)) {
    const text = textOfFile(file) ?? '';
    if (!/compose/.test(relative(start, file)) && !/^(\xef\xbb\xbf)?(services|include):/m.test(text))
      continue;
    const { overrideFilesOf, readCompose } = await import('./compose.js');
    const files = [file, ...overrideFilesOf(file)];
    const seatsWith = (variables: object): Promise<readonly ServiceAddresses[]> =>
      readCompose(files, { ...variables, ...process.env }).then(
        ({ seats }) => seats,
        () => [],
      );
    const variables = (await seatsWith({})).length > 0 ? {} : imageVariablesIn(text);
    const seats = await seatsWith(variables);
    const ports = seats.flatMap(({ addresses, topology }) =>
      addresses.map((one) => [Number(one.split(':').at(-1)), topology] as const),
    );
    projects.push({ files: files.map((one) => relative(start, one)), variables, topologies: new Map(ports) });
  }
  return projects;
}

/** Suggests values for the variables in lines such as `image: $REDIS_IMAGE` and `image: redis:$TAG`. */
function imageVariablesIn(text: string): Record<string, string> {
  const found = [...text.matchAll(/\bimage: *["']?(\S+:)?\$\{?(\w+)/g)].filter(([all]) =>
    /redis|valkey/i.test(all),
  );
  const imageFor = (name = ''): string => (/valkey/i.test(name) ? 'valkey/valkey' : 'redis');
  return Object.fromEntries(found.map(([, image, name]) => [name, image ? 'latest' : imageFor(name)]));
}

function filesAbove(folder: string): string[] {
  const parent = dirname(folder);
  if (existsSync(join(folder, '.git')) || parent === folder) return [];
  // Subfolders are searched only within a project. In a home or temporary folder, they belong to other
  // projects.
  const isOfProject = ['.git', 'package.json'].some((name) => existsSync(join(parent, name)));
  return [...yamlFilesIn(parent, isOfProject ? DEPTH_ABOVE : 0), ...filesAbove(parent)];
}

/** Lists the YAML files below a folder, shortest name first, so that a main file precedes its variants. */
function yamlFilesIn(folder: string, depth: number): string[] {
  const entries = entriesOf(folder).sort((one, other) => one.name.length - other.name.length);
  const folders = entries.filter(
    (entry) => depth > 0 && entry.isDirectory() && !NOT_SEARCHED.test(entry.name),
  );
  return [
    ...entries.flatMap(({ name }) => (/\.ya?ml$/.test(name) ? join(folder, name) : [])),
    ...folders.flatMap(({ name }) => yamlFilesIn(join(folder, name), depth - 1)),
  ];
}

function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
