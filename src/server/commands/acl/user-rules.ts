/**
 * Applies the rules of ACL SETUSER to a user. Permission rules go to its root selector (ACLSetUser in acl.c).
 * https://redis.io/docs/latest/commands/acl-setuser/
 */

import { until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import type { RuleError } from './rule-errors.js';
import { applySelectorRule, hasSelectors, parseSelector, type RuleContext } from './selector-rules.js';
import { hashPassword, type User } from './user.js';

/** Valkey 9.1 and later accept and ignore sanitize-payload. */
const hasSanitizing = until({ valkey: '9.1.0' });

/** Before 7.2, a second opening parenthesis starts a new selector and discards the unfinished one. */
const restartsSelectors = until('7.2');

/** Applies one rule; call `user.settle()` afterwards. @returns what is wrong with the rule, or null. */
export function applyUserRule(context: RuleContext, user: User, rule: ByteString): RuleError | null {
  if (rule === '') return null;
  switch (toLowerAscii(asCString(rule))) {
    case 'on':
      user.enabled = true;
      return null;
    case 'off':
      user.enabled = false;
      return null;
    case 'skip-sanitize-payload':
      if (hasSanitizing(context.commands.version)) user.sanitizing = 'skip';
      return null;
    case 'sanitize-payload':
      if (hasSanitizing(context.commands.version)) user.sanitizing = 'sanitize';
      return null;
    case 'nopass':
      user.noPassword = true;
      user.passwords = [];
      return null;
    case 'resetpass':
      user.noPassword = false;
      user.passwords = [];
      return null;
    case 'clearselectors':
      if (!hasSelectors(context.commands.version)) return 'syntax';
      user.selectors = [];
      return null;
    case 'reset':
      reset(context, user);
      return null;
  }
  switch (rule[0]) {
    case '>':
      return addPassword(user, hashPassword(rule.slice(1)));
    case '#':
      return addPassword(user, rule.slice(1));
    case '<':
      return removePassword(user, hashPassword(rule.slice(1)));
    case '!':
      return removePassword(user, rule.slice(1));
  }
  if (rule.startsWith('(') && rule.endsWith(')') && hasSelectors(context.commands.version)) {
    const selector = parseSelector(context, rule);
    if (typeof selector === 'string') return selector;
    user.selectors = [...user.selectors, selector];
    return null;
  }
  return applySelectorRule(context, user.root, rule);
}

export interface MergedRules {
  readonly rules: readonly ByteString[];
  /** The index of the argument that opens an unclosed selector, or null. */
  readonly unmatched: number | null;
}

/** Joins selectors that span several arguments. */
export function mergeSelectors({ commands }: RuleContext, args: readonly ByteString[]): MergedRules {
  if (!hasSelectors(commands.version)) return { rules: args, unmatched: null };
  const rules: ByteString[] = [];
  let selector = '';
  let openedAt: number | null = null;
  const restarts = restartsSelectors(commands.version);
  for (const [index, arg] of args.entries()) {
    if ((openedAt === null || restarts) && arg.startsWith('(') && !arg.endsWith(')')) {
      selector = arg;
      openedAt = index;
    } else if (openedAt !== null) {
      selector += ` ${asCString(arg)}`;
      if (!arg.endsWith(')')) continue;
      rules.push(selector);
      openedAt = null;
    } else {
      rules.push(arg);
    }
  }
  return { rules, unmatched: openedAt };
}

function reset(context: RuleContext, user: User): void {
  user.enabled = false;
  user.noPassword = false;
  user.passwords = [];
  if (hasSanitizing(context.commands.version)) user.sanitizing = 'sanitize';
  user.selectors = [];
  const { root } = user;
  root.allKeys = false;
  root.keyPatterns = [];
  root.allChannels = context.allChannelsByDefault;
  root.channelPatterns = [];
  root.databases = null;
  root.setAllCommands(false);
}

function addPassword(user: User, hash: string): RuleError | null {
  if (!isHash(hash)) return 'bad-hash';
  if (!user.passwords.includes(hash)) user.passwords = [...user.passwords, hash];
  user.noPassword = false;
  return null;
}

function removePassword(user: User, hash: string): RuleError | null {
  if (!isHash(hash)) return 'bad-hash';
  if (!user.passwords.includes(hash)) return 'no-such-password';
  user.passwords = user.passwords.filter((each) => each !== hash);
  return null;
}

function isHash(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}
