/** Warns when a dump in the option `files` has not seeded the nodes in the way that its user expects. */

import { posix } from 'node:path';
import { show } from '../../base/arguments.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { asBuffer } from '../../server/resp/byte-string.js';
import { type BackendOptions, directive } from '../backends/backend.js';
import type { Core } from '../testkit/core.js';

type DiskOptions = Pick<BackendOptions, 'config' | 'files'>;

const RDB_HEADER = /^(REDIS\d{4}|VALKEY\d{3})/;
const RDB_HEADER_BYTES = 9;
const REMEDY = 'To seed the nodes from an RDB file, call restore(await readSnapshot(file)) after the start.';

/** Checks the nodes right after their first start, when no test can have begun a migration. */
export function warnOfMisusedDumps(options: DiskOptions, { members }: Core): void {
  for (const [name, content] of Object.entries(options.files)) {
    const reason = isRdb(content) ? whyUnread(name, options) : null;
    if (reason !== null)
      warnOnce(`No node loads ${show(name)} from the option files, because ${reason}. ${REMEDY}`);
  }
  // A master that loads keys of other masters' slots marks those slots as importing. Newer releases delete
  // the keys instead, which needs no warning.
  if (members.some((one) => one.isRunning && one.instance.node.cluster?.state.slots.importingFrom.size))
    warnOnce(
      `The option files gives the same data to every node, so masters have loaded keys of other masters' slots. Scans return these keys several times, and resharding fails with BUSYKEY. ${REMEDY}`,
    );
}

/** Returns the reason why a node does not load this RDB file, or null if it does. */
function whyUnread(name: string, { config, files }: DiskOptions): string | null {
  const pathOf = (file: string): string => posix.resolve('/data', directive(config, 'dir'), file);
  const hasAof = /^(yes|true)$/i.test(directive(config, 'appendonly'));
  // An AOF can begin with the content of an RDB file.
  const loaded = hasAof
    ? directive(config, 'appendfilename') || 'appendonly.aof'
    : directive(config, 'dbfilename') || 'dump.rdb';
  if (pathOf(name) === pathOf(loaded)) return null;
  if (!hasAof) return `dbfilename is ${show(loaded)} and appendonly is off`;
  const folder = directive(config, 'appenddirname') || 'appendonlydir';
  const manifest = `${folder}/${loaded}.manifest`;
  const [, content] = Object.entries(files).find(([file]) => pathOf(file) === pathOf(manifest)) ?? [];
  const isListed =
    content !== undefined &&
    posix.dirname(pathOf(name)) === pathOf(folder) &&
    asBuffer(content).includes(posix.basename(name));
  return isListed
    ? null
    : `with appendonly only ${show(loaded)} or the files listed in ${show(manifest)} are loaded`;
}

function isRdb(content: Uint8Array): boolean {
  return RDB_HEADER.test(asBuffer(content).toString('latin1', 0, RDB_HEADER_BYTES));
}
