/** Valkey's DEBUG switches for the cluster. A non-zero last argument turns one on. */

import type { ByteString } from '../../../resp/byte-string.js';
import { unknownSubcommandOrArity } from '../../../resp/errors/index.js';
import { OK, type Reply } from '../../../resp/reply.js';
import type { CommandHandler } from '../../command.js';
import type { CommandContext } from '../../context.js';
import { keywordAt } from '../../keywords.js';

type ClusterSwitch =
  | 'closesLinkOnDrop'
  | 'skipsRandomPings'
  | 'skipsReconnects'
  | 'preventsMigrationPause'
  | 'preventsMigrationFailover';

export function clusterSwitchHandler(name: ClusterSwitch): CommandHandler {
  return ({ node }, argv) => {
    if (node.cluster !== null) node.cluster.state[name] = Boolean(Number.parseInt(argv.at(-1)!, 10));
    return OK;
  };
}

const OF_MIGRATIONS = new Map([
  ['prevent-pause', clusterSwitchHandler('preventsMigrationPause')],
  ['prevent-failover', clusterSwitchHandler('preventsMigrationFailover')],
]);

export function debugSlotMigration(context: CommandContext, argv: readonly ByteString[]): Reply {
  return (
    OF_MIGRATIONS.get(keywordAt(argv, 2))?.(context, argv) ?? unknownSubcommandOrArity(argv[0]!, argv[1]!)
  );
}
