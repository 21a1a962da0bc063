/** ASKING, READONLY and READWRITE: how a connection wants its requests routed. https://redis.io/docs/latest/commands/asking/ */

import { since } from '../../releases/since.js';
import { CLUSTER_DISABLED } from '../../resp/errors/index.js';
import { OK } from '../../resp/reply.js';
import type { Command, CommandHandler } from '../command.js';
import { requiringClusterMode } from './subcommand.js';

/** Since Valkey 8, READONLY and READWRITE are also accepted outside cluster mode, where they matter with CLIENT CAPA redirect. */
const worksWithoutCluster = since({ valkey: '8.0' });

const setReadonly =
  (on: boolean): CommandHandler =>
  ({ node, session }) => {
    if (node.cluster === null && !worksWithoutCluster(node.version)) return CLUSTER_DISABLED;
    session.readonlyMode = on;
    return OK;
  };

export const routingModeCommands = [
  {
    name: 'asking',
    summary: 'Announces that the next command follows an ASK redirection.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 1,
    flags: ['fast'],
    aclCategories: ['connection'],
    run: requiringClusterMode((_cluster, _argv, { session }) => {
      session.asking = true;
      return OK;
    }),
  },
  {
    name: 'readonly',
    summary: 'Lets a replica answer reads of this connection that its master would serve.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    aclCategories: ['connection'],
    run: setReadonly(true),
  },
  {
    name: 'readwrite',
    summary: 'Undoes READONLY.',
    since: '3.0.0',
    group: 'cluster',
    complexity: 'O(1)',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    aclCategories: ['connection'],
    run: setReadonly(false),
  },
] as const satisfies readonly Command[];
