/** The commands of the stream group. https://redis.io/docs/latest/commands/?group=stream */
import type { CommandGroupTable } from '../command.js';
import { xadd, xdel, xtrim } from './add.js';
import { xautoclaim, xclaim } from './claim-commands.js';
import { xackdel, xdelex } from './delete-references.js';
import { xack, xgroup } from './group-commands.js';
import { xcfgset, xidmprecord } from './idempotence.js';
import { xinfo } from './info-commands.js';
import { xread, xreadgroup } from './multi-read.js';
import { xpending } from './pending.js';
import { xlen, xrange, xrevrange } from './read.js';
import { xsetid } from './set-id.js';

export const streamCommands: CommandGroupTable = [
  xack,
  xackdel,
  xadd,
  xautoclaim,
  xcfgset,
  xclaim,
  xdel,
  xdelex,
  xgroup,
  xidmprecord,
  xinfo,
  xlen,
  xpending,
  xrange,
  xread,
  xreadgroup,
  xrevrange,
  xsetid,
  xtrim,
];

/** The command table calls this to load the group on demand. */
export function loadStreamCommands(): CommandGroupTable {
  return streamCommands;
}
