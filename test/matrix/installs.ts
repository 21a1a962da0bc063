/** The package installed by package managers, from the packed file and from a git URL, and used. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './run.js';

export interface PackageManager {
  readonly name: string;
  /** The npm package that contains the package manager, and the path of its program there. */
  readonly package: string;
  readonly program: string;
  /** The arguments that install this package from a file or git URL. */
  add(place: string): readonly string[];
  /** The subcommand that runs a script, if plain node cannot run it. */
  readonly runs?: string;
  /** Files that the project has beside package.json. */
  files?(place: string): Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** Whether the package manager refuses the URL of a repository on this machine. */
  readonly isWithoutGit?: true;
}

export const packageManagers: readonly PackageManager[] = [
  {
    name: 'npm',
    package: 'npm@11',
    program: 'node_modules/.bin/npm',
    add: (place) => ['install', '--no-audit', '--no-fund', place],
  },
  {
    name: 'pnpm 10',
    package: 'pnpm@10.34.9',
    program: 'node_modules/.bin/pnpm',
    add: (place) => ['add', place],
    // pnpm builds a package during the install only if it is listed here, with its commit.
    files: (place) => ({
      'pnpm-workspace.yaml': `onlyBuiltDependencies:\n  - 'redis-test-cluster@${place}'\n`,
    }),
  },
  {
    name: 'pnpm 12',
    package: 'pnpm@12',
    program: 'node_modules/.bin/pnpm',
    add: (place) => ['add', place],
    files: (place) => ({ 'pnpm-workspace.yaml': `allowBuilds:\n  'redis-test-cluster@${place}': true\n` }),
  },
  {
    name: 'yarn 1',
    package: 'yarn@1.22.22',
    program: 'node_modules/.bin/yarn',
    add: (place) => ['add', place],
    // The development dependencies of this repository may require a newer Node.js than the package does.
    env: { YARN_IGNORE_ENGINES: 'true' },
  },
  {
    name: 'yarn 4, with Plug and Play',
    package: '@yarnpkg/cli-dist@4',
    program: 'node_modules/.bin/yarn',
    add: (place) => ['add', `redis-test-cluster@${place}`],
    runs: 'node',
    // Without a lock file, Yarn would treat the project as part of one in a parent folder.
    files: () => ({ 'yarn.lock': '' }),
    isWithoutGit: true,
  },
];

const USE = `
  import { startCluster } from 'redis-test-cluster';
  const cluster = await startCluster(3, 1);
  console.log(await cluster.masters[0].command('PING'), cluster.nodes.length);
  await cluster.stop();
`;

/**
 * @param tools the folder that has the package manager.
 * @param project an empty folder.
 * @param place a `file:` or `git+file:` URL.
 * @throws with the output, if the package does not install or does not run.
 */
export async function installAndUse(
  manager: PackageManager,
  tools: string,
  project: string,
  place: string,
): Promise<void> {
  mkdirSync(project, { recursive: true });
  const own = { name: 'project', private: true, type: 'module' };
  const files = { 'package.json': JSON.stringify(own), 'use.js': USE, ...manager.files?.(place) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  const program = join(tools, manager.program);
  await run(program, manager.add(place), project, manager.env);
  const said =
    manager.runs === undefined
      ? await run(process.execPath, ['use.js'], project)
      : await run(program, [manager.runs, 'use.js'], project);
  if (!said.includes('PONG 6')) throw new Error(`use.js said ${said}`);
}
