/** The categories of commands, and which commands of a release belong to each. https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/ */

import { perRelease, since } from '../../releases/since.js';
import type { AclCategory } from '../command-metadata.js';
import type { KnownCommand, KnownCommands } from '../known-command.js';
import { moduleCategory } from '../known-module.js';

/** In the order in which Redis prints them. */
const ACL_CATEGORIES: readonly AclCategory[] = [
  'keyspace',
  'read',
  'write',
  'set',
  'sortedset',
  'list',
  'hash',
  'string',
  'array',
  'bitmap',
  'hyperloglog',
  'geo',
  'stream',
  'pubsub',
  'admin',
  'fast',
  'slow',
  'blocking',
  'dangerous',
  'connection',
  'transaction',
  'scripting',
];

const categoriesOfRelease = perRelease<readonly AclCategory[]>(
  ACL_CATEGORIES.filter((name) => name !== 'array'),
  [since({ redis: '8.8.0' }), ACL_CATEGORIES],
);

/** The categories of the release, then those of the modules. */
export function aclCategoriesOf({ version, modules }: KnownCommands): readonly AclCategory[] {
  return [
    ...categoriesOfRelease(version),
    ...modules.flatMap(({ aclCategories }) => aclCategories.map(moduleCategory)),
  ];
}

/** In the order in which Redis prints them. */
export function categoriesOfCommand({ aclCategories }: KnownCommand): readonly AclCategory[] {
  return [
    ...new Set([...ACL_CATEGORIES.filter((category) => aclCategories.has(category)), ...aclCategories]),
  ];
}

/** @param name in lower case, without the `@`. */
export function isAclCategory(name: string, commands: KnownCommands): name is AclCategory {
  return (aclCategoriesOf(commands) as readonly string[]).includes(name);
}

const commandsOfTables = new WeakMap<KnownCommands, readonly KnownCommand[]>();

/** Every command under its original name, each followed by its subcommands. */
export function everyCommand({ original }: KnownCommands): readonly KnownCommand[] {
  let commands = commandsOfTables.get(original);
  if (commands === undefined) {
    commands = [...original.commands.values()].flatMap((command) => [
      command,
      ...command.subcommands.values(),
    ]);
    commandsOfTables.set(original, commands);
  }
  return commands;
}

/** Looks up a rule's command by its original name, such as `get` or `config|get`; undefined if unknown. */
export function commandOfRule({ original }: KnownCommands, name: string): KnownCommand | undefined {
  const [command = '', subcommand, ...rest] = name.toLowerCase().split('|');
  if (rest.length > 0) return undefined;
  const found = original.get(command);
  return subcommand === undefined ? found : found?.subcommands.get(subcommand);
}
