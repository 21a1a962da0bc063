/** Groups the modules of a start into few files: every file costs a look-up, a read and a table of exports. */
import { resolve } from 'node:path';

/**
 * @param {Record<'imported' | 'started' | 'served', readonly string[]>} roots the modules that an import of the package, the
 *   start of a cluster and the `server` command load
 */
export function startChunks(roots) {
  /** @type {Record<string, Set<string>>} */
  const reached = {};
  /** @type {import('rolldown').Plugin} */
  const plugin = {
    name: 'start-chunks',
    buildEnd() {
      for (const [use, files] of Object.entries(roots)) {
        const ids = new Set(files.map((file) => resolve(file)));
        for (const id of ids)
          for (const imported of this.getModuleInfo(id)?.importedIds ?? []) ids.add(imported);
        reached[use] = new Set([...ids].filter((id) => this.getModuleInfo(id)?.isEntry !== true));
      }
    },
  };
  /** A module goes to the first file whose uses all reach it. */
  const files = {
    common: ['imported', 'served'],
    handles: ['imported'],
    nodes: ['started', 'served'],
    testkit: ['started'],
  };
  const groups = Object.entries(files).map(([name, uses]) => ({
    name,
    test: (/** @type {string} */ id) => uses.every((use) => reached[use]?.has(id)),
  }));
  // Otherwise it stays in the command line's entry point, and whatever imports it runs the program.
  return { plugin, groups: [...groups, { name: 'command-line-error', test: /command-line-error/ }] };
}
