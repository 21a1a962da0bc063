/** CLUSTER FAILOVER: makes a replica take over from its master. https://redis.io/docs/latest/commands/cluster-failover/ */

import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  FAILOVER_MASTER_DOWN,
  FAILOVER_MASTER_UNKNOWN,
  FAILOVER_ON_MASTER,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import { shortClientInfoForLog } from '../connection/logged-client.js';
import type { CommandContext } from '../context.js';
import { keywordOf } from '../keywords.js';
import { requiringClusterMode, tooManyArguments } from './subcommand.js';

const takesBothWords = since({ valkey: '9.0.0' });

function failover(cluster: ClusterStateMachine, argv: readonly ByteString[], context: CommandContext): Reply {
  const { node, session } = context;
  if (argv.length > 3 && !takesBothWords(node.version)) return tooManyArguments(argv);
  const words = argv.slice(2).map(keywordOf);
  const isOfMaster = session.kind === 'master-link';
  // A Valkey master that fails over at shutdown sends the command to all replicas, and names the one that should act.
  if (isOfMaster && words.at(-2) === 'replicaid' && words.splice(-2)[1] !== cluster.state.myself.id)
    return OK;
  if (words.some((word) => word !== 'force' && word !== 'takeover')) return SYNTAX_ERROR;
  const mode = words.includes('takeover') ? 'takeover' : words.includes('force') ? 'force' : 'default';
  const { myself } = cluster.state;
  const master = myself.replicaOf;
  if (myself.isMaster) return FAILOVER_ON_MASTER;
  if (master === null) return FAILOVER_MASTER_UNKNOWN;
  if (mode === 'default' && (master.isFailing || !master.hasLink)) return FAILOVER_MASTER_DOWN;
  // Never replicate this command, even if a takeover deletes the keys of an unfinished slot import. Otherwise the old master
  // would run it and take over again.
  context.preventPropagation();
  cluster.requestFailover(mode, {
    who: isOfMaster ? 'primary' : 'user',
    client: () => shortClientInfoForLog(session, node.config),
  });
  return OK;
}

export const failoverCommands = [
  {
    name: 'failover',
    summary: 'Makes this replica take over from its master, with or without its consent.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: -2,
    flags: ['admin', 'stale', 'no_async_loading'],
    run: requiringClusterMode(failover),
  },
] as const satisfies readonly Command[];
