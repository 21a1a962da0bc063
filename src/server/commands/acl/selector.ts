/**
 * An ACL selector: the allowed commands, keys and channels (aclSelector in acl.c). A user has a root selector, and may have more
 * in parentheses.
 */
import type { ByteString } from '../../resp/byte-string.js';
import type { AclCategory } from '../command-metadata.js';
import type { KnownCommand } from '../known-command.js';

export interface AclKeyPattern {
  readonly pattern: ByteString;
  readonly read: boolean;
  readonly write: boolean;
}

export class Selector {
  /** All keys are allowed, regardless of `keyPatterns`. */
  allKeys = false;
  allChannels: boolean;
  /** All commands are allowed, so the check can be skipped. */
  allCommands = false;
  keyPatterns: readonly AclKeyPattern[] = [];
  /** The allowed databases, sorted; null for all. */
  databases: readonly number[] | null = null;
  channelPatterns: readonly ByteString[] = [];
  /** Whether commands that no other rule covers are allowed, including future ones. Set by `+@all` and `-@all`. */
  allowsOthers = false;
  /** The command rules as 7.2 lists them: in order, without overridden ones. */
  commandRules: readonly ByteString[] = [];
  /** Full names of the commands whose permission is the opposite of `allowsOthers`. */
  readonly #exceptions = new Set<string>();
  /** For denied commands: the first arguments with which they are allowed (`+select|0`). */
  readonly #firstArguments = new Map<string, readonly ByteString[]>();

  constructor(allChannels: boolean) {
    this.allChannels = allChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.allChannels);
    copy.allKeys = this.allKeys;
    copy.allCommands = this.allCommands;
    copy.keyPatterns = this.keyPatterns;
    copy.databases = this.databases;
    copy.channelPatterns = this.channelPatterns;
    copy.allowsOthers = this.allowsOthers;
    copy.commandRules = this.commandRules;
    for (const name of this.#exceptions) copy.#exceptions.add(name);
    for (const [name, known] of this.#firstArguments) copy.#firstArguments.set(name, known);
    return copy;
  }

  /** Whether all permission checks can be skipped. */
  get allowsEverything(): boolean {
    return this.allCommands && this.allKeys && this.allChannels && this.databases === null;
  }

  allows({ fullName }: KnownCommand): boolean {
    return this.allowsOthers !== this.#exceptions.has(fullName);
  }

  firstArgumentsOf({ fullName }: KnownCommand): readonly ByteString[] {
    return this.#firstArguments.get(fullName) ?? [];
  }

  setAllCommands(allowed: boolean): void {
    this.allCommands = allowed;
    this.allowsOthers = allowed;
    this.commandRules = [];
    this.#exceptions.clear();
    this.#firstArguments.clear();
  }

  /** Allows or denies a command, including its subcommands. */
  setCommand(command: KnownCommand, allowed: boolean): void {
    this.#set(command, allowed);
    this.#firstArguments.delete(command.fullName);
    for (const subcommand of command.subcommands.values()) this.#set(subcommand, allowed);
  }

  setCategory(commands: readonly KnownCommand[], category: AclCategory, allowed: boolean): void {
    for (const command of commands) {
      if (command.aclCategories.has(category)) this.setCommand(command, allowed);
    }
  }

  addFirstArgument(command: KnownCommand, argument: ByteString): void {
    const known = this.firstArgumentsOf(command);
    if (known.some((each) => each.toLowerCase() === argument.toLowerCase())) return;
    this.#firstArguments.set(command.fullName, [...known, argument]);
  }

  /** Appends a rule, and drops earlier rules for the same name or its subcommands. */
  addCommandRule(rule: ByteString, allowed: boolean): void {
    const name = rule.toLowerCase();
    const kept = this.commandRules.filter((each) => {
      const other = each.slice(1);
      return other !== name && !other.startsWith(`${name}|`);
    });
    this.commandRules = [...kept, `${allowed ? '+' : '-'}${name}`];
  }

  #set({ fullName }: KnownCommand, allowed: boolean): void {
    if (allowed === this.allowsOthers) this.#exceptions.delete(fullName);
    else this.#exceptions.add(fullName);
    if (!allowed) this.allCommands = false;
  }
}
