/** The commands of the array group. https://redis.io/docs/latest/commands/?group=array */
import type { CommandGroupTable } from '../command.js';
import { arop } from './aggregate.js';
import { cursorCommands } from './cursor.js';
import { argrep } from './grep.js';
import { arinfo } from './info.js';
import { arrayReadCommands } from './read.js';
import { arrayWriteCommands } from './write.js';

export function loadArrayCommands(): CommandGroupTable {
  return [...arrayReadCommands, ...arrayWriteCommands, ...cursorCommands, arop, argrep, arinfo];
}
