/** Warns when a dump in the option `files` has not seeded the nodes in the way that its user expects. */

import { posix } from 'node:path';
import { describeValue } from '../../base/arguments.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { asBuffer } from '../../server/resp/byte-string.js';
import { type BackendOptions, configuredDirective } from '../backends/backend.js';
import type { DeploymentState } from '../components/deployment-state.js';

type DiskOptions = Pick<BackendOptions, 'config' | 'files'>;

const RDB_HEADER = /^(REDIS\d{4}|VALKEY\d{3})/;
const RDB_HEADER_BYTES = 9;
const REMEDY = 'To seed the nodes from an RDB file, call restore(await readSnapshot(file)) after the start.';

/** Checks the nodes right after their first start, when no test can have begun a migration. */
export function warnOfMisusedDumps(options: DiskOptions, { members }: DeploymentState): void {
  for (const [name, content] of Object.entries(options.files)) {
    const reason = isRdb(content) ? whyUnread(name, options) : null;
    if (reason !== null)
      warnOnce(`No node loads ${describeValue(name)} from the option files, because ${reason}. ${REMEDY}`);
  }
  // A master that loads keys of other masters' slots marks those slots as importing. Newer releases delete
  // the keys instead, which needs no warning.
  if (members.some((one) => one.isRunning && one.backendNode.node.cluster?.state.slots.importingFrom.size))
    warnOnce(
      `The option files gives the same data to every node, so masters have loaded keys of other masters' slots. Scans return these keys several times, and resharding fails with BUSYKEY. ${REMEDY}`,
    );
}

/** Returns the reason why a node does not load this RDB file, or null if it does. */
function whyUnread(name: string, { config, files }: DiskOptions): string | null {
  const pathOf = (file: string): string => posix.resolve('/data', configuredDirective(config, 'dir'), file);
  const hasAof = /^(yes|true)$/i.test(configuredDirective(config, 'appendonly'));
  // An AOF can begin with the content of an RDB file.
  const loaded = hasAof
    ? configuredDirective(config, 'appendfilename') || 'appendonly.aof'
    : configuredDirective(config, 'dbfilename') || 'dump.rdb';
  if (pathOf(name) === pathOf(loaded)) return null;
  if (!hasAof) return `dbfilename is ${describeValue(loaded)} and appendonly is off`;
  const folder = configuredDirective(config, 'appenddirname') || 'appendonlydir';
  const manifest = `${folder}/${loaded}.manifest`;
  const [, content] = Object.entries(files).find(([file]) => pathOf(file) === pathOf(manifest)) ?? [];
  const isListed =
    content !== undefined &&
    posix.dirname(pathOf(name)) === pathOf(folder) &&
    asBuffer(content).includes(posix.basename(name));
  return isListed
    ? null
    : `with appendonly only ${describeValue(loaded)} or the files listed in ${describeValue(manifest)} are loaded`;
}

function isRdb(content: Uint8Array): boolean {
  return RDB_HEADER.test(asBuffer(content).toString('latin1', 0, RDB_HEADER_BYTES));
}
