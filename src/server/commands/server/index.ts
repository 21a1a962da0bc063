/** The server group, without the replication commands. https://redis.io/docs/latest/commands/?group=server */
import type { CommandGroupTable } from '../command.js';
import { commonServerCommands } from './common-commands.js';
import { inspectionCommands } from './inspection.js';

export const serverCommands: CommandGroupTable = [...commonServerCommands, ...inspectionCommands];
