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
  isRootProject(): boolean;
}

/**
 * The plugin for vitest. It installs the setup entry in every project, before other setup files. It also keeps a
 * global setup and a custom environment from every real Redis. Outside of vitest, as in `vite build`, it does nothing.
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
            ? entryPath('setup-vitest.mts')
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

function installEntry({ config }: Project, entry: string): void {
  if (config.browser?.enabled === true || !NODE_POOLS.includes(config.pool ?? 'forks')) return;
  const replaced = [entry, entryPath('setup.js')];
  config.setupFiles = [entry, ...config.setupFiles.filter((file) => !replaced.includes(file))];
}
