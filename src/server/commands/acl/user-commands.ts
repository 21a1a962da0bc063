/** The subcommands of ACL about users: SETUSER, GETUSER, DELUSER, LIST, USERS, WHOAMI, LOAD, SAVE. https://redis.io/docs/latest/commands/acl-setuser/ */
import { until } from '../../releases/since.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import {
  ACL_FILE_NOT_SAVED,
  BAD_USER_NAME,
  DEFAULT_USER_STAYS,
  NO_ACL_FILE,
} from '../../resp/errors/index.js';
import { MapReply, OK, type Reply, SetReply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import type { KnownCommands } from '../known-command.js';
import {
  describeChannels,
  describeCommandRules,
  describeDatabases,
  describeKeys,
  userFlags,
} from './describe.js';
import type { Selector } from './selector.js';
import { hasDatabaseRules, hasSelectors, hasSpaces } from './selector-rules.js';
import { DEFAULT_USER, type User } from './user.js';

export const userCommands = [
  {
    name: 'setuser',
    summary: 'Creates a user or changes its permissions.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of rules provided.',
    arity: -3,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    history: [
      ['6.2.0', 'Patterns of channels.'],
      ['7.0.0', 'Selectors, and rules that tell reading a key from writing it.'],
      [{ valkey: '9.1.0' }, 'Rules for databases.'],
    ],
    variants: [[until('7.2'), { tips: [] }]],
    run({ node }, argv) {
      if (hasSpaces(argv[2]!)) return BAD_USER_NAME;
      node.config.changes++;
      return node.acl.setUser(argv[2]!, argv.slice(3)) ?? OK;
    },
  },
  {
    name: 'getuser',
    summary: 'The rules of a user.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of password, command and pattern rules that the user has.',
    arity: 3,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    history: [
      ['6.2.0', 'Patterns of channels.'],
      ['7.0.0', 'Selectors; patterns of keys and channels are shown as rules.'],
      [{ valkey: '9.1.0' }, 'Tells the databases.'],
    ],
    run: getUser,
  },
  {
    name: 'deluser',
    summary: 'Deletes users and closes their connections.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(1) amortized time considering the typical user.',
    arity: -3,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    variants: [[until('7.2'), { tips: [] }]],
    run({ node }, argv) {
      const names = argv.slice(2);
      if (names.some((name) => asCString(name) === DEFAULT_USER)) return DEFAULT_USER_STAYS;
      node.config.changes++;
      return names.filter((name) => node.acl.deleteUser(name)).length;
    },
  },
  {
    name: 'list',
    summary: 'Every user with its rules, as lines of a configuration file.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of configured users.',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    run: ({ node: { acl } }) => acl.users.map((user) => `user ${acl.describe(user)}`),
  },
  {
    name: 'users',
    summary: 'The names of all users.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of configured users.',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    run: ({ node }) => node.acl.users.map(({ name }) => name),
  },
  {
    name: 'whoami',
    summary: 'The user of this connection.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(1)',
    arity: 2,
    flags: ['noscript', 'loading', 'stale', 'sentinel'],
    run: ({ session }) => session.user?.name ?? null,
  },
  {
    name: 'load',
    summary: 'Replaces the users by those of the ACL file.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of configured users.',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    run({ node }) {
      if (node.config.values.aclfile === '') return NO_ACL_FILE;
      node.config.changes++;
      return node.acl.load() ?? OK;
    },
  },
  {
    name: 'save',
    summary: 'Writes the users into the ACL file.',
    since: '6.0.0',
    group: 'server',
    complexity: 'O(N). Where N is the number of configured users.',
    arity: 2,
    flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
    tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
    variants: [[until('7.2'), { tips: [] }]],
    run({ node }) {
      if (node.config.values.aclfile === '') return NO_ACL_FILE;
      return node.acl.save() ? OK : ACL_FILE_NOT_SAVED;
    },
  },
] as const satisfies readonly Command[];

function userBefore70(commands: KnownCommands, user: User): Reply {
  const { root } = user;
  const rules = describeCommandRules(commands, root);
  const granted = Object.entries({
    allkeys: root.allKeys,
    allchannels: root.allChannels,
    allcommands: rules === '+@all',
  });
  const flags = userFlags(user).toSpliced(
    1,
    0,
    ...granted.filter(([, isSet]) => isSet).map(([flag]) => flag),
  );
  return MapReply.of([
    ['flags', new SetReply(flags)],
    ['passwords', [...user.passwords]],
    ['commands', rules],
    ['keys', root.allKeys ? ['*'] : root.keyPatterns.map(({ pattern }) => pattern)],
    ['channels', root.allChannels ? ['*'] : [...root.channelPatterns]],
  ]);
}

function getUser({ node }: CommandContext, argv: readonly ByteString[]): Reply {
  const user = node.acl.userOf(argv[2]!);
  if (user === undefined) return null;
  if (!hasSelectors(node.version)) return userBefore70(node.commands, user);
  return new MapReply([
    'flags',
    new SetReply(userFlags(user)),
    'passwords',
    [...user.passwords],
    ...describeSelector(node.commands, user.root),
    'selectors',
    user.selectors.map((selector) => new MapReply(describeSelector(node.commands, selector))),
  ]);
}

function describeSelector(commands: KnownCommands, selector: Selector): Reply[] {
  return [
    'commands',
    describeCommandRules(commands, selector),
    'keys',
    describeKeys(selector),
    'channels',
    describeChannels(selector),
    ...(hasDatabaseRules(commands.version)
      ? ['databases', selector.databases === null ? 'alldbs' : describeDatabases(selector.databases)]
      : []),
  ];
}
