/**
 * Adapts command declarations to Redis 6.2. There a subcommand has the flags and ACL categories of its container. Only the
 * container's handler detects a wrong subcommand, so MULTI queues such a call.
 */
import { until } from '../releases/since.js';
import { errorTextBefore70 } from '../resp/errors/before-70.js';
import { unknownSubcommandOrArity } from '../resp/errors/index.js';
import { ErrorReply } from '../resp/reply.js';
import type { Command } from './command.js';
import type { AclCategory, CommandFlag } from './command-metadata.js';
import { oneKey } from './key-specs.js';

export const lacksSubcommandEntries = until('7.0');

const ADMIN: readonly CommandFlag[] = ['admin', 'noscript', 'loading', 'stale'];
const SCRIPT: readonly CommandFlag[] = ['noscript', 'skip_monitor', 'may_replicate'];

const FLAGS: Readonly<Record<string, readonly CommandFlag[]>> = {
  acl: ADMIN,
  client: ADMIN,
  cluster: ['admin', 'stale'],
  config: ADMIN,
  echo: ['fast'],
  eval: SCRIPT,
  evalsha: SCRIPT,
  latency: ADMIN,
  memory: ['readonly', 'movablekeys'],
  module: ['admin', 'noscript'],
  object: ['readonly'],
  ping: ['stale', 'fast'],
  pubsub: ['pubsub', 'loading', 'stale'],
  readonly: ['fast'],
  readwrite: ['fast'],
  reset: ['noscript', 'loading', 'stale', 'fast'],
  save: ['admin', 'noscript'],
  script: ['noscript', 'may_replicate'],
  slowlog: ['admin', 'loading', 'stale'],
  xgroup: ['write', 'denyoom'],
  xinfo: ['readonly'],
};

/** Redis 6.2 lacks these flags, but behaves as if it had them, so they are kept. */
const KEPT_FLAGS: readonly CommandFlag[] = ['sentinel', 'allow_busy', 'no_mandatory_keys'];

const CATEGORIES: Readonly<Record<string, AclCategory>> = {
  asking: 'keyspace',
  client: 'connection',
  object: 'keyspace',
  readonly: 'keyspace',
  readwrite: 'keyspace',
  role: 'dangerous',
  script: 'scripting',
  select: 'keyspace',
  wait: 'keyspace',
  xgroup: 'stream',
  xinfo: 'stream',
};

const CONTAINERS_WITH_KEY = ['object', 'xgroup', 'xinfo'];

/** @param name for a subcommand, the name of its container. */
export function declarationBefore70(command: Command, name = command.name): Command {
  const { run, subcommands } = command;
  const [flags, category] = [FLAGS[name], CATEGORIES[name]];
  return {
    ...command,
    ...(flags && { flags: [...flags, ...command.flags.filter((flag) => KEPT_FLAGS.includes(flag))] }),
    ...(category && { aclCategories: [category] }),
    ...(subcommands &&
      CONTAINERS_WITH_KEY.includes(name) && {
        keySpecs: [oneKey(2, 'RO')],
        keyPositions: (argv) => (argv.length > 2 ? [2] : []),
      }),
    run(context, argv) {
      const isUnknown = run === undefined || (command.name === 'command' && argv.length > 1);
      const reply = isUnknown ? unknownSubcommandOrArity(name, argv[1] ?? '') : run(context, argv);
      return reply instanceof ErrorReply && flags !== SCRIPT ? errorTextBefore70(reply, argv) : reply;
    },
  };
}
