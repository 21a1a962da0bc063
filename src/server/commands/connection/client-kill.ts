/** CLIENT KILL, by address or by filters. https://redis.io/docs/latest/commands/client-kill/ */
import { asCString } from '../../resp/byte-string.js';
import { NO_SUCH_CLIENT } from '../../resp/errors/index.js';
import { ErrorReply, OK } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { parseClientFilter, type SessionFilter } from './client-filter.js';
import { allClientsOf } from './client-type.js';

export const clientKill = {
  name: 'kill',
  summary: 'Closes connections.',
  since: '2.4.0',
  group: 'connection',
  complexity: 'O(N) where N is the number of client connections',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  aclCategories: ['connection'],
  history: [
    ['2.8.12', 'Filters.'],
    ['2.8.12', 'Filter `ID`.'],
    ['3.2.0', 'Type `master` for the filter `TYPE`.'],
    ['5.0.0', 'Type `replica` is the new name of `slave`, which still works.'],
    ['6.2.0', 'Filter `LADDR`.'],
    [{ redis: '7.4.0', valkey: '8.0.0' }, '`MAXAGE`.'],
    [{ valkey: '8.0.0' }, 'A master is a `PRIMARY` too.'],
    [{ valkey: '8.1.0' }, '`ID` takes several.'],
    [{ valkey: '9.0.0' }, 'Filters for all fields, and the opposite of each.'],
  ],
  run(context, argv) {
    if (argv.length === 3) {
      // The old form, `CLIENT KILL ip:port`, may kill the caller's own connection.
      const killed = killMatching(context, ({ address }) => address === asCString(argv[2]!));
      return killed === 0 ? NO_SUCH_CLIENT : OK;
    }
    const filter = parseClientFilter(context, argv, 2, true);
    return filter instanceof ErrorReply ? filter : killMatching(context, filter);
  },
} as const satisfies Command;

function killMatching({ node, session: me }: CommandContext, filter: SessionFilter): number {
  let killed = 0;
  for (const session of allClientsOf(node).filter(filter)) {
    // The caller's own connection closes after the reply.
    if (session === me) me.closeAfterReply = true;
    else if (session.kind === 'master-link') node.replication.disconnectMaster();
    else session.close('CLIENT KILL');
    killed++;
  }
  return killed;
}
