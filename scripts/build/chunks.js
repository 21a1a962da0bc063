/** Groups the modules of a start into few files: every file costs a look-up, a read and a table of exports. */
import { resolve } from 'node:path';

/**
 * @param {Record<'imported' | 'started' | 'clusterStarted' | 'clusterNode' | 'connected' | 'served' | 'setUp' | 'configured' | 'hooked' | 'inVirtualTime', readonly string[]>} roots the
 *   modules that these load: an import of the package, any start, the start of a cluster, a node in cluster mode, a client's first
 *   commands, the `server` command, the setup entry in a file that does not use Redis, its options, the hooks, and virtual time
 */
export function startChunks(roots) {
  /** @type {Record<string, Set<string>>} */
  const reached = {};
  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'start-chunks',
    buildEnd() {
      for (const [use, files] of Object.entries(roots)) {
        const ids = importedBy(files, this);
        reached[use] = new Set([...ids].filter((id) => this.getModuleInfo(id)?.isEntry !== true));
      }
    },
  };
  /** Each module goes into the first file below for which all roots of one list import it. */
  const files = {
    basics: [['setUp', 'imported', 'served']],
    calls: [['setUp', 'imported']],
    schemas: [['configured', 'imported']],
    clocks: [['setUp', 'started']],
    runners: [['setUp', 'hooked']],
    'virtual-time': [['inVirtualTime']],
    common: [['imported', 'served']],
    handles: [['imported']],
    // The hooks for a shared cluster must not load the nodes.
    'hooks-and-nodes': [['hooked', 'served']],
    nodes: [
      ['clusterStarted', 'served'],
      ['clusterStarted', 'connected'],
      ['started', 'clusterNode'],
    ],
    testkit: [['started']],
    'cluster-mode': [['clusterNode']],
    'cluster-kit': [['clusterStarted']],
  };
  const groups = Object.entries(files).map(([name, lists]) => ({
    name,
    test: (/** @type {string} */ id) => lists.some((uses) => uses.every((use) => reached[use]?.has(id))),
  }));
  // Otherwise it stays in the command line's entry point, and whatever imports it runs the program.
  return { plugin, groups: [...groups, { name: 'command-line-error', test: /command-line-error/ }] };
}

/** The files and all that they import statically. @param {readonly string[]} files @param {import('rolldown').PluginContext} bundler */
function importedBy(files, bundler) {
  const ids = new Set(files.map((file) => resolve(file)));
  for (const id of ids)
    for (const imported of bundler.getModuleInfo(id)?.importedIds ?? []) ids.add(imported);
  return ids;
}
