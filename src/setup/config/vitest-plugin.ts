/** The plugin for vitest. It imports neither vitest nor Vite. https://vitest.dev/api/advanced/plugin */
import { dirname, resolve } from 'node:path';
import { checkRunnerOptions, entryPath, guardMainProcess, type RunnerOptions } from './main-process.js';

/** scripts/build/setup-entries.js looks for this name. */
const NAME = 'redis-test-cluster';
const GLOBAL_SETUP = 'setup-projects.js';
/** Another pool may not run in Node.js, as that of Cloudflare Workers. */
const NODE_POOLS = ['forks', 'threads', 'vmForks', 'vmThreads'];

/** A plugin for the option `plugins` of vitest. */
export interface VitestPlugin {
  readonly name: string;
}

interface ViteConfig {
  readonly root: string;
  readonly configFile?: string | undefined;
  readonly plugins: readonly VitestPlugin[];
  readonly server: { readonly fs: { readonly allow: string[] } };
}

interface Project {
  readonly vitest: { readonly projects: readonly Project[] };
  readonly vite: { readonly config: ViteConfig };
  readonly config: {
    setupFiles: string[];
    readonly globalSetup?: string | readonly string[];
    readonly pool?: string;
    readonly browser?: { readonly enabled?: boolean };
  };
  /** What decides whether Node.js loads a module itself: the first from vitest 4 on, the second in vitest 3. */
  readonly _resolver?: { readonly options: Inlining };
  readonly vitenode?: { readonly options: { readonly deps?: Inlining } };
  isRootProject(): boolean;
}

interface Inlining {
  readonly inlineFiles?: string[];
}

/**
 * The plugin for vitest. It starts nodes for each file of every project, before other setup files. A global setup
 * and a custom environment get empty nodes, which they can check and empty. Outside of vitest, as in `vite build`, it does nothing.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 * @example
 * export default defineConfig({ plugins: [redisTestCluster()] });
 */
export function redisTestCluster(options: RunnerOptions = {}): VitestPlugin {
  checkRunnerOptions('redisTestCluster()', options);
  const plugin = {
    name: NAME,
    enforce: 'pre',
    // Projects do not inherit plugins or setup files. But the root's global setup always runs, and sees them all.
    config: () => ({ test: { globalSetup: [entryPath(GLOBAL_SETUP)] } }),
    configResolved({ root, plugins }: ViteConfig): void {
      if (plugins.some(({ name }) => /^vitest(:|$)/.test(name))) guardMainProcess([root]);
    },
    api: {
      install(owner: Project): void {
        const { configFile, root } = owner.vite.config;
        const entry =
          options.setupFile === undefined
            ? entryPath('setup.js')
            : resolve(configFile ? dirname(configFile) : root, options.setupFile).replaceAll('\\', '/');
        const others = owner.isRootProject() ? owner.vitest.projects.filter(lacksPlugin) : [];
        for (const project of [owner, ...others]) installEntry(project, entry);
      },
    },
  };
  return plugin;
}

/** The list of plugins does not tell, because in vitest 5 an inline project shares that of the root. */
function lacksPlugin({ config }: Project): boolean {
  return ![config.globalSetup ?? []].flat().some((file) => file.endsWith(`/${GLOBAL_SETUP}`));
}

function installEntry(project: Project, entry: string): void {
  const { config } = project;
  if (config.browser?.enabled === true || !NODE_POOLS.includes(config.pool ?? 'forks')) return;
  const replaced = [entry, entryPath('setup.js')];
  config.setupFiles = [entry, ...config.setupFiles.filter((file) => !replaced.includes(file))];
  // vitest has listed its setup files by now. It evaluates only those again for each test file, even in node_modules.
  const { inlineFiles } = project._resolver?.options ?? project.vitenode?.options.deps ?? {};
  inlineFiles?.push(entry);
  // For jsdom, Vite reads no file above the workspace's root, which it does not find in every monorepo.
  project.vite.config.server.fs.allow.push(entry);
}
