/**
 * The rules of ACL SETUSER about commands, keys, channels and databases (ACLSetSelector of acl.c).
 * https://redis.io/docs/latest/commands/acl-setuser/
 */

import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { splitArguments } from '../../resp/split-arguments.js';
import type { KnownCommand, KnownCommands } from '../known-command.js';
import { commandOfRule, everyCommand, isAclCategory } from './categories.js';
import type { RuleError } from './rule-errors.js';
import { type AclKeyPattern, Selector } from './selector.js';

/** Redis 7.0 added selectors, `%R~` patterns and rules that forbid a subcommand. */
export const hasSelectors = since('7.0');
/** Redis 8 and Valkey refuse a `%` key pattern with neither R nor W. */
const refusesIdlePatterns = since({ redis: '8.0.0', valkey: '7.2.7' });

/** Valkey 9.1 added the rules `db=0,1`, `alldbs` and `resetdbs`. */
export const hasDatabaseRules = since({ valkey: '9.1.0' });
const MAX_DATABASE = 0x7fffffff;

/** The context in which ACL rules are parsed. */
export interface RuleContext {
  readonly commands: KnownCommands;
  /** acl-pubsub-default: what a new selector may do with channels. */
  readonly allChannelsByDefault: boolean;
  /** Logs a deprecation warning. */
  warn(text: string): void;
}

/** @returns what is wrong with the rule, or null. */
export function applySelectorRule(
  context: RuleContext,
  selector: Selector,
  rule: ByteString,
): RuleError | null {
  const text = asCString(rule);
  switch (toLowerAscii(text)) {
    case 'allkeys':
    case '~*':
      selector.allKeys = true;
      selector.keyPatterns = [];
      return null;
    case 'resetkeys':
      selector.allKeys = false;
      selector.keyPatterns = [];
      return null;
    case 'allchannels':
    case '&*':
      selector.allChannels = true;
      selector.channelPatterns = [];
      return null;
    case 'resetchannels':
      selector.allChannels = false;
      selector.channelPatterns = [];
      return null;
    case 'allcommands':
    case '+@all':
      selector.setAllCommands(true);
      return null;
    case 'nocommands':
    case '-@all':
      selector.setAllCommands(false);
      return null;
  }
  if (hasDatabaseRules(context.commands.version)) {
    const found = databasesOf(toLowerAscii(text));
    if (typeof found === 'string') return found;
    if (found !== undefined) {
      selector.databases = found;
      return null;
    }
  }
  if (!hasSelectors(context.commands.version)) {
    if (text.startsWith('%')) return 'syntax';
    if (text.startsWith('-') && text.includes('|')) return 'unknown';
  }
  if (text.startsWith('~') || text.startsWith('%')) return addKeyPattern(context, selector, rule);
  if (text.startsWith('&')) return addChannelPattern(selector, rule.slice(1));
  if (text.startsWith('+@') || text.startsWith('-@')) return setCategory(context, selector, text);
  if (text.startsWith('+')) {
    return text.includes('|')
      ? allowSubcommand(context, selector, text.slice(1))
      : setCommand(context, selector, text);
  }
  return text.startsWith('-') ? setCommand(context, selector, text) : 'syntax';
}

/** @returns null for all databases, or undefined if this is not a database rule. */
function databasesOf(rule: string): readonly number[] | null | undefined | RuleError {
  if (rule === 'alldbs') return null;
  if (rule === 'resetdbs') return [];
  if (!rule.startsWith('db=')) return undefined;
  const databases = new Set<number>();
  for (const text of rule.slice(3).split(',')) {
    if (!/^[ \t-\r]*[+-]?[0-9]+$/.test(text)) return 'syntax';
    const index = Number(text);
    if (index < 0 || index > MAX_DATABASE) return 'database-out-of-range';
    databases.add(index);
  }
  return [...databases].sort((a, b) => a - b);
}

/** Parses a selector: rules in parentheses. */
export function parseSelector(context: RuleContext, rule: ByteString): Selector | RuleError {
  const selector = new Selector(context.allChannelsByDefault);
  // Unbalanced quotes give an empty selector.
  for (const each of splitArguments(asCString(rule.slice(1, -1))) ?? []) {
    const error = applySelectorRule(context, selector, each);
    if (error !== null) return error;
  }
  return selector;
}

/** Names and patterns must not contain spaces, because spaces separate them in the output. */
export function hasSpaces(text: ByteString): boolean {
  return /[\t-\r \0]/.test(text);
}

function addKeyPattern({ commands }: RuleContext, selector: Selector, rule: ByteString): RuleError | null {
  if (selector.allKeys) return 'after-all-keys';
  let read = true;
  let write = true;
  let start = 1;
  if (rule.startsWith('%')) {
    read = false;
    write = false;
    for (; start < rule.length; start++) {
      const letter = rule[start]!.toUpperCase();
      if (letter === '~') break;
      if (letter === 'R' && !read) read = true;
      else if (letter === 'W' && !write) write = true;
      else return 'syntax';
    }
    if (!read && !write && refusesIdlePatterns(commands.version)) return 'syntax';
    start++;
  }
  const pattern = rule.slice(start);
  if (hasSpaces(pattern)) return 'syntax';
  const known = selector.keyPatterns.find((each) => each.pattern === pattern);
  const merged: AclKeyPattern = {
    pattern,
    read: read || known?.read === true,
    write: write || known?.write === true,
  };
  selector.keyPatterns =
    known === undefined
      ? [...selector.keyPatterns, merged]
      : selector.keyPatterns.map((each) => (each === known ? merged : each));
  return null;
}

function addChannelPattern(selector: Selector, pattern: ByteString): RuleError | null {
  if (selector.allChannels) return 'after-all-channels';
  if (hasSpaces(pattern)) return 'syntax';
  if (!selector.channelPatterns.includes(pattern))
    selector.channelPatterns = [...selector.channelPatterns, pattern];
  return null;
}

function setCategory({ commands }: RuleContext, selector: Selector, rule: ByteString): RuleError | null {
  const category = toLowerAscii(rule.slice(2));
  if (!isAclCategory(category, commands)) return 'unknown';
  const allowed = rule.startsWith('+');
  selector.addCommandRule(rule.slice(1), allowed);
  selector.setCategory(everyCommand(commands), category, allowed);
  return null;
}

function setCommand({ commands }: RuleContext, selector: Selector, rule: ByteString): RuleError | null {
  const command = commandOfRule(commands, rule.slice(1));
  if (command === undefined) return 'unknown';
  const allowed = rule.startsWith('+');
  selector.setCommand(command, allowed);
  selector.addCommandRule(command.fullName, allowed);
  return null;
}

/** Allows a subcommand (`+config|get`) or, in the deprecated form, a first argument (`+select|0`). */
function allowSubcommand(context: RuleContext, selector: Selector, name: ByteString): RuleError | null {
  const bar = name.lastIndexOf('|');
  const command = commandOfRule(context.commands, name.slice(0, bar));
  if (command === undefined) return 'unknown';
  if (command.parent !== null) return 'first-argument-of-subcommand';
  const argument = name.slice(bar + 1);
  if (argument === '') return 'syntax';
  if (command.subcommands.size === 0) {
    allowFirstArgument(context, selector, command, argument);
  } else {
    const subcommand = commandOfRule(context.commands, name);
    if (subcommand === undefined) return 'unknown';
    selector.setCommand(subcommand, true);
  }
  selector.addCommandRule(name, true);
  return null;
}

function allowFirstArgument(
  { warn }: RuleContext,
  selector: Selector,
  command: KnownCommand,
  argument: ByteString,
): void {
  warn(
    `Deprecation warning: Allowing a first arg of an otherwise blocked command is a misuse of ACL and may get disabled in the future (offender: +${command.fullName}|${argument})`,
  );
  selector.addFirstArgument(command, argument);
}
