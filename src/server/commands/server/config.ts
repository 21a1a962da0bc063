/** CONFIG with its subcommands. https://redis.io/docs/latest/commands/config-get/ https://redis.io/docs/latest/commands/config-set/ */

import { lifecycleLogLevel } from '../../releases/lifecycle-log-level.js';
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  configFileNotRewritten,
  forcedRewriteFailed,
  NO_CONFIG_FILE,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { MapReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext, NodeContext } from '../context.js';
import { helpReply } from '../help.js';
import { isLocalSession } from './local-session.js';
import { resetStats } from './reset-stats.js';

const subcommands = [
  {
    name: 'get',
    summary: 'Values of the directives that fit the patterns.',
    since: '2.0.0',
    group: 'server',
    complexity: 'O(N) when N is the number of configuration parameters provided',
    arity: -3,
    flags: ['admin', 'noscript', 'loading', 'stale'],
    history: [['7.0.0', 'Accepts several patterns.']],
    variants: [[until('7.0'), { arity: 3, run: getBefore70 }]],
    run: ({ node }, argv) => MapReply.of(node.config.get(argv.slice(2))),
  },
  {
    name: 'set',
    summary: 'Changes directives of the running server.',
    since: '2.0.0',
    group: 'server',
    complexity: 'O(N) when N is the number of configuration parameters provided',
    arity: -4,
    flags: ['admin', 'noscript', 'loading', 'stale'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    history: [['7.0.0', 'Accepts several directives.']],
    variants: [[until('7.0'), { arity: 4 }]],
    run: setDirectives,
  },
  {
    name: 'resetstat',
    summary: 'Resets the statistics of INFO.',
    since: '2.0.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    variants: [[until('7.2'), { tips: [] }]],
    run({ node }) {
      resetStats(node);
      return OK;
    },
  },
  {
    name: 'rewrite',
    summary: 'Writes the current values into the configuration file.',
    since: '2.8.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    variants: [[until('7.2'), { tips: [] }]],
    run: rewriteFile,
  },
  {
    name: 'help',
    summary: 'Lists the subcommands of CONFIG.',
    since: '5.0.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 2,
    flags: ['loading', 'stale'],
    run: (context, argv) =>
      helpReply(context, argv, [
        'GET <pattern>',
        '    The directives that fit <pattern>, with their values.',
        'SET <directive> <value>',
        '    Give <directive> another value.',
        'RESETSTAT',
        '    Reset the statistics of INFO.',
        'REWRITE',
        '    Write the current values into the configuration file.',
      ]),
  },
] as const satisfies readonly Command[];

export const config = {
  name: 'config',
  summary: 'A container for commands about the configuration.',
  since: '2.0.0',
  group: 'server',
  complexity: 'Depends on subcommand.',
  arity: -2,
  flags: [],
  subcommands,
} as const satisfies Command;

/** CONFIG GET before 7.0: names are in lower case, and `replicaof` is omitted if `slaveof` matches too. */
function getBefore70({ node }: CommandContext, [, , pattern = '']: readonly ByteString[]): Reply {
  const found = node.config.get([pattern.toLowerCase()]);
  const hasOldName = found.some(([name]) => name === 'slaveof');
  return MapReply.of(found.filter(([name]) => !hasOldName || name !== 'replicaof'));
}

function setDirectives({ node, session }: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length % 2 !== 0) return SYNTAX_ERROR;
  const pairs: (readonly [ByteString, ByteString])[] = [];
  for (let index = 2; index < argv.length; index += 2) pairs.push([argv[index]!, argv[index + 1]!]);
  const isLoading = node.loading === true || node.asyncLoading === true;
  const origin = { isLoading, isLocal: isLocalSession(session) };
  return node.config.set(pairs, origin) ?? OK;
}

function userLines({ acl }: NodeContext): ByteString[] {
  return acl.users.map((user) => acl.describe(user));
}

function rewriteFile({ node }: CommandContext): Reply {
  const file = node.configFile ?? null;
  if (file === null) return NO_CONFIG_FILE;
  try {
    file.write(node.config.rewrite(file.read(), userLines(node)));
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    node.log('warning', `CONFIG REWRITE failed: ${reason}`);
    return configFileNotRewritten(reason);
  }
  node.log(lifecycleLogLevel(node.version), 'CONFIG REWRITE executed with success.');
  return OK;
}

/** DEBUG CONFIG-REWRITE-FORCE-ALL: as CONFIG REWRITE, including default values. */
export function rewriteConfigWithDefaults({ node }: CommandContext): Reply {
  const file = node.configFile ?? null;
  if (file === null) return forcedRewriteFailed('Bad address');
  try {
    file.write(node.config.rewrite(file.read(), userLines(node), true));
  } catch (error) {
    return forcedRewriteFailed(error instanceof Error ? error.message : String(error));
  }
  return OK;
}
