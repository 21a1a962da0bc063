/** The cluster group: CLUSTER with its subcommands, ASKING, READONLY, READWRITE. https://redis.io/docs/latest/commands/?group=cluster */

import { until } from '../../releases/since.js';
import { unknownSubcommandOrArity } from '../../resp/errors/index.js';
import type { CommandGroupTable } from '../command.js';
import { routingModeCommands } from './client-mode.js';
import { clusterScanCommand } from './clusterscan.js';
import { clusterInfoCommands } from './describe.js';
import { epochCommands } from './epochs.js';
import { failoverCommands } from './failover.js';
import { helpCommands } from './help.js';
import { valkeyMigrationCommands } from './migrate-slots.js';
import { redisMigrationCommands } from './migration.js';
import { nodeCommands } from './nodes.js';
import { resetCommands } from './reset.js';
import { setSlotCommands } from './setslot.js';
import { slotKeyCommands } from './slot-keys.js';
import { slotStatsCommands } from './slot-stats.js';
import { slotCommands } from './slots.js';
import { requiringClusterMode } from './subcommand.js';

export const clusterCommands: CommandGroupTable = [
  {
    name: 'cluster',
    summary: 'Holds the commands that show and change the cluster.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'Depends on subcommand.',
    arity: -2,
    flags: [],
    variants: [
      [
        until('7.0'),
        { run: requiringClusterMode((_cluster, argv) => unknownSubcommandOrArity(argv[0]!, argv[1]!)) },
      ],
    ],
    subcommands: [
      ...slotCommands,
      ...setSlotCommands,
      ...slotKeyCommands,
      ...slotStatsCommands,
      ...valkeyMigrationCommands,
      ...redisMigrationCommands,
      ...nodeCommands,
      ...clusterInfoCommands,
      ...epochCommands,
      ...failoverCommands,
      ...resetCommands,
      ...helpCommands,
    ],
  },
  ...routingModeCommands,
  clusterScanCommand,
];

/** The command table calls this to load the group on demand. */
export function loadClusterCommands(): CommandGroupTable {
  return clusterCommands;
}
