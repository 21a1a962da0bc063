/** Describes users and selectors for ACL LIST and ACL GETUSER, as rules that would recreate them (ACLDescribeUser in acl.c). */

import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { AclCategory } from '../command-metadata.js';
import type { KnownCommand, KnownCommands } from '../known-command.js';
import { aclCategoriesOf, everyCommand } from './categories.js';
import { type AclKeyPattern, Selector } from './selector.js';
import type { User } from './user.js';

const keepsRulesAsGiven = since('7.2');

/** The rules of a user, without its name. */
export function describeUser(commands: KnownCommands, user: User): ByteString {
  const parts = [...userFlags(user), ...user.passwords.map((hash) => `#${hash}`)];
  parts.push(describeSelector(commands, user.root));
  for (const selector of user.selectors) parts.push(`(${describeSelector(commands, selector)})`);
  return parts.join(' ');
}

export function userFlags({ enabled, noPassword, sanitizing }: User): string[] {
  const flags = [enabled ? 'on' : 'off'];
  if (noPassword) flags.push('nopass');
  if (sanitizing !== null) flags.push(sanitizing === 'skip' ? 'skip-sanitize-payload' : 'sanitize-payload');
  return flags;
}

export function describeKeys({ allKeys, keyPatterns }: Selector): ByteString {
  return allKeys ? '~*' : keyPatterns.map(describeKeyPattern).join(' ');
}

export function describeChannels({ allChannels, channelPatterns }: Selector): ByteString {
  return allChannels ? '&*' : channelPatterns.map((pattern) => `&${pattern}`).join(' ');
}

/** Such as `db=0,1`; empty if no database is allowed. */
export function describeDatabases(databases: readonly number[]): ByteString {
  return databases.length === 0 ? '' : `db=${databases.join(',')}`;
}

export function describeCommandRules(commands: KnownCommands, selector: Selector): ByteString {
  const all = selector.allowsOthers ? '+@all' : '-@all';
  const rules = keepsRulesAsGiven(commands.version)
    ? selector.commandRules
    : shortestCommandRules(commands, selector);
  return [all, ...rules].join(' ');
}

function describeSelector(commands: KnownCommands, selector: Selector): ByteString {
  const channels = describeChannels(selector);
  return [
    describeKeys(selector),
    selector.allChannels ? '' : 'resetchannels',
    channels,
    selector.databases === null ? '' : describeDatabases(selector.databases) || 'resetdbs',
    describeCommandRules(commands, selector),
  ]
    .filter((part) => part !== '')
    .join(' ');
}

function describeKeyPattern({ pattern, read, write }: AclKeyPattern): ByteString {
  if (read && write) return `~${pattern}`;
  return `%${read ? 'R' : ''}${write ? 'W' : ''}~${pattern}`;
}

/**
 * Before 7.2 the rules are not stored, so they are reconstructed: first the best-fitting categories, one at a time, then the
 * remaining commands.
 */
function shortestCommandRules(commands: KnownCommands, selector: Selector): ByteString[] {
  const rules: ByteString[] = [];
  const every = everyCommand(commands);
  const adds = !selector.allowsOthers;
  /** `made` is the effect of the rules found so far; `rest` is what they do not cover yet. */
  const made = new Selector(false);
  made.setAllCommands(selector.allowsOthers);
  const rest = selector.copy();
  const left = new Set(aclCategoriesOf(commands));
  for (;;) {
    const best = bestCategory(every, rest, left, adds);
    if (best === null) break;
    made.setCategory(every, best, adds);
    rest.setCategory(every, best, !adds);
    rules.push(`${adds ? '+' : '-'}@${best}`);
    left.delete(best);
  }
  for (const command of every) {
    const allowed = selector.allows(command);
    if (allowed !== made.allows(command)) {
      rules.push(`${allowed ? '+' : '-'}${command.fullName}`);
      made.setCommand(command, allowed);
    }
    if (allowed) continue;
    for (const argument of selector.firstArgumentsOf(command)) rules.push(`+${command.fullName}|${argument}`);
  }
  return rules;
}

function bestCategory(
  commands: readonly KnownCommand[],
  selector: Selector,
  categories: ReadonlySet<AclCategory>,
  adds: boolean,
): AclCategory | null {
  let best: AclCategory | null = null;
  let fewestDifferent = Number.POSITIVE_INFINITY;
  let mostSame = 0;
  for (const category of categories) {
    let same = 0;
    let different = 0;
    for (const command of commands) {
      if (!command.aclCategories.has(category)) continue;
      if (selector.allows(command) === adds) same++;
      else different++;
    }
    if (same <= different) continue;
    if (different < fewestDifferent || (different === fewestDifferent && same > mostSame)) {
      best = category;
      fewestDifferent = different;
      mostSame = same;
    }
  }
  return best;
}
