/** The server commands that load on demand. Most inspect a server. */
import { acl } from '../acl/index.js';
import { trimslots } from '../cluster/trimslots.js';
import type { CommandGroupTable } from '../command.js';
import { command } from './command.js';
import { commandlog } from './commandlog.js';
import { debug } from './debug.js';
import { hotkeys } from './hotkeys.js';
import { latency } from './latency.js';
import { memory } from './memory.js';
import { module } from './module.js';
import { monitor } from './monitor.js';
import { slowlog } from './slowlog.js';

export const inspectionCommands: CommandGroupTable = [
  acl,
  command,
  debug,
  latency,
  memory,
  module,
  monitor,
  slowlog,
  commandlog,
  hotkeys,
  trimslots,
];

/** The command table calls this to load the group on demand. */
export function loadInspectionCommands(): CommandGroupTable {
  return inspectionCommands;
}
