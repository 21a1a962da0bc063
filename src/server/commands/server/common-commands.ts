/** The commands of the server group that clients and most tests send. */
import type { CommandGroupTable } from '../command.js';
import { config } from './config.js';
import { datasetCommands } from './dataset.js';
import { info } from './info.js';
import { processCommands } from './process.js';
import { savingCommands } from './saving.js';

export const commonServerCommands: CommandGroupTable = [
  config,
  ...datasetCommands,
  info,
  ...processCommands,
  ...savingCommands,
];
