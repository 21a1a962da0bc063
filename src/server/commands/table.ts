/** Builds the command table from the groups. A table is for one version and set of modules, and nodes can share it. */

import type { RedisVersion } from '../releases/releases.js';
import { firstVersionFor, isSince } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { Command, CommandGroupTable, LazyCommands } from './command.js';
import type { AclCategory, CommandFlag, KeySpec } from './command-metadata.js';
import { type KeyFinder, type KeyRange, keyFinderOf, keyRangeOf } from './key-positions.js';
import { subcommandName } from './keywords.js';
import type { KnownCommand, KnownCommands } from './known-command.js';
import { hasCommand } from './known-module.js';
import type { RedisModule } from './redis-module.js';
import { declarationBefore70, lacksSubcommandEntries } from './table-before-70.js';

/** A command of one version, with what dispatch needs precomputed. */
export class ResolvedCommand implements KnownCommand {
  readonly declaration: Command;
  readonly version: RedisVersion;
  /** The `since` that COMMAND DOCS reports, for the node's family (Redis or Valkey). */
  readonly since: string;
  /** Such as `get` or `cluster|meet`. */
  readonly fullName: string;
  readonly parent: ResolvedCommand | null;
  readonly module: RedisModule | undefined;
  readonly arity: number;
  readonly flags: ReadonlySet<CommandFlag>;
  readonly aclCategories: ReadonlySet<AclCategory>;
  readonly keySpecs: readonly KeySpec[];
  /** By lower-case name; empty unless this is a container command. */
  readonly subcommands = new Map<string, ResolvedCommand>();
  // Frequently checked flags, as plain properties.
  readonly isWrite: boolean;
  readonly isReadonly: boolean;
  readonly isProtected: boolean;
  readonly needsNoAuth: boolean;
  readonly mayReplicate: boolean;
  /** Whether routing has to look for keys in the arguments. */
  readonly mayHaveKeys: boolean;
  /**
   * Keys are at argv[firstKey], then every `keyStep` up to `lastKey` (from the end if negative). 0 if the keys are not at fixed
   * positions.
   */
  readonly firstKey: number;
  readonly lastKey: number;
  readonly keyStep: number;
  readonly keyPositions: KeyFinder;

  constructor(
    declared: Command,
    version: RedisVersion,
    parent: ResolvedCommand | null,
    module = parent?.module,
  ) {
    const declaration = declarationFor(version, declared, parent);
    this.declaration = declaration;
    this.version = version;
    this.since = firstVersionFor(version, declaration.documentedSince ?? declaration.since) ?? '';
    this.parent = parent;
    this.module = module;
    this.fullName = parent === null ? declaration.name : `${parent.fullName}|${declaration.name}`;
    this.arity = declaration.arity;
    this.flags = new Set(declaration.flags);
    this.aclCategories = allAclCategories(declaration);
    this.keySpecs = declaration.keySpecs ?? [];
    this.isWrite = this.flags.has('write');
    this.isReadonly = this.flags.has('readonly');
    this.isProtected = this.flags.has('protected');
    this.needsNoAuth = this.flags.has('no_auth');
    this.mayReplicate = this.isWrite || this.flags.has('may_replicate');
    this.mayHaveKeys =
      this.keySpecs.length > 0 ||
      declaration.keyPositions !== undefined ||
      declaration.channelPositions !== undefined;
    this.keyPositions = keyFinderOf(declaration);
    const range = fixedKeyRange(declaration);
    this.firstKey = range?.first ?? 0;
    this.lastKey = range?.last ?? 0;
    this.keyStep = range?.step ?? 0;
    for (const subcommand of declaration.subcommands ?? []) {
      if (existsIn(version, subcommand)) {
        this.subcommands.set(subcommand.name.toLowerCase(), new ResolvedCommand(subcommand, version, this));
      }
    }
  }

  /** True when `count` arguments (the name included) fit the arity. */
  acceptsArgumentCount(count: number): boolean {
    return this.arity >= 0 ? count === this.arity : count >= -this.arity;
  }
}

/** The declaration with its handler. The cast is safe: every KnownCommand is a ResolvedCommand. */
export function declarationOf(command: KnownCommand): Command {
  return (command as ResolvedCommand).declaration;
}

export class CommandTable implements KnownCommands {
  readonly version: RedisVersion;
  readonly modules: readonly RedisModule[];
  /** The same commands before rename-command. */
  readonly original: CommandTable;
  /** By lower-case name, in the order of declaration. The names of a group that is not loaded yet map to the group. */
  readonly #declared = new Map<string, Command | LazyCommands>();
  /** The commands resolved so far, by original name. A cluster's start needs only a few. */
  readonly #resolved: Map<string, ResolvedCommand>;
  #all: ReadonlyMap<string, ResolvedCommand> | null = null;
  /** Caches commands by the spelling that was sent, so that a repeated lookup needs no case conversion. */
  readonly #spellings = new Map<string, ResolvedCommand>();
  /** Caches the last lookup, because requests often repeat a command. */
  #lastName: ByteString = '';
  #lastCommand: ResolvedCommand | undefined;

  constructor(
    version: RedisVersion,
    groups: readonly (CommandGroupTable | LazyCommands)[],
    modules: readonly RedisModule[] = [],
    original: CommandTable | null = null,
  ) {
    this.version = version;
    this.modules = modules;
    this.original = original ?? this;
    this.#resolved = original === null ? new Map() : original.#resolved;
    const ofModules = modules
      .filter(({ commandNames }) => commandNames !== '')
      .map(({ commandNames, load }): LazyCommands => ({ names: commandNames, load: () => load().commands }));
    for (const group of [...groups, ...ofModules]) {
      if ('names' in group) {
        if (group.since !== undefined && !isSince(version, group.since)) continue;
        for (const name of group.names.split(' ')) this.#declared.set(name, group);
        continue;
      }
      for (const command of group) {
        if (!existsIn(version, command)) continue;
        const name = command.name.toLowerCase();
        if (this.#declared.has(name)) throw new Error(`command ${name} is declared twice`);
        this.#declared.set(name, command);
      }
    }
  }

  /** @param name in lower case. */
  #declarationOf(name: string): Command | undefined {
    const known = this.#declared.get(name);
    if (known === undefined || !('names' in known)) return known;
    this.#load(known);
    return this.#declared.get(name) as Command | undefined;
  }

  #load(group: LazyCommands): void {
    for (const command of group.load()) {
      const name = command.name.toLowerCase();
      if (existsIn(this.version, command)) this.#declared.set(name, command);
      else this.#declared.delete(name);
    }
  }

  /** Loads all groups, and returns the table's declarations by name. */
  #declarations(): ReadonlyMap<string, Command> {
    for (const known of [...new Set(this.#declared.values())]) if ('names' in known) this.#load(known);
    return this.#declared as ReadonlyMap<string, Command>;
  }

  /** Every command by lower-case name, in the order of declaration. */
  get commands(): ReadonlyMap<string, ResolvedCommand> {
    this.#all ??= new Map(
      [...this.#declarations()].map(([name, command]) => [name, this.#resolvedOf(command)]),
    );
    return this.#all;
  }

  /**
   * Returns a copy of the table with rename-command applied.
   * @param renames applied in order; renaming to '' removes the command.
   * @param refuse is called for an invalid rename, and must throw.
   */
  renamed(
    renames: readonly (readonly [from: ByteString, to: ByteString])[],
    refuse: (index: number, reason: string) => never,
  ): CommandTable {
    const table = new CommandTable(this.version, [], this.modules, this.original);
    table.#declared.clear();
    for (const [name, command] of this.#declarations()) table.#declared.set(name, command);
    for (const [index, [from, to]] of renames.entries()) {
      const command = table.#declarationOf(from.toLowerCase());
      if (command === undefined) return refuse(index, 'No such command in rename-command');
      table.#declared.delete(from.toLowerCase());
      if (to === '') continue;
      if (table.#declared.has(to.toLowerCase())) return refuse(index, 'Target command name already exists');
      table.#declared.set(to.toLowerCase(), command);
    }
    return table;
  }

  /** Looks up a command, ignoring case. Does not resolve subcommands. */
  get(name: ByteString): ResolvedCommand | undefined {
    if (name === this.#lastName) return this.#lastCommand;
    const known = this.#spellings.get(name);
    if (known !== undefined) {
      this.#lastName = name;
      this.#lastCommand = known;
      return known;
    }
    const declared = this.#declarationOf(name.toLowerCase());
    if (declared === undefined) return undefined;
    const command = this.#resolvedOf(declared);
    if (this.#spellings.size < 4096) this.#spellings.set(name, command);
    return command;
  }

  #resolvedOf(declared: Command): ResolvedCommand {
    let command = this.#resolved.get(declared.name);
    if (command === undefined) {
      const module =
        declared.group === 'module'
          ? this.modules.find((each) => hasCommand(each, declared.name))
          : undefined;
      command = new ResolvedCommand(declared, this.version, null, module);
      this.#resolved.set(declared.name, command);
    }
    return command;
  }

  /**
   * The command or subcommand that argv calls; undefined if it is unknown. Before 7.0, a wrong subcommand gives its
   * container.
   */
  resolve(argv: readonly ByteString[]): ResolvedCommand | undefined {
    const command = this.get(argv[0] ?? '');
    if (command === undefined || command.subcommands.size === 0 || argv.length < 2) return command;
    const subcommand = command.subcommands.get(subcommandName(argv[1] as ByteString, this.version));
    return lacksSubcommandEntries(this.version) && !subcommand?.acceptsArgumentCount(argv.length)
      ? command
      : subcommand;
  }
}

function declarationFor(version: RedisVersion, declared: Command, parent: ResolvedCommand | null): Command {
  let declaration = declared;
  for (const [where, differs] of declared.variants ?? [])
    if (where(version)) declaration = { ...declaration, ...differs };
  return lacksSubcommandEntries(version) ? declarationBefore70(declaration, parent?.fullName) : declaration;
}

function existsIn(version: RedisVersion, { since, until }: Command): boolean {
  return isSince(version, since) && (until === undefined || !isSince(version, until));
}

/** Categories that Redis derives from flags (setImplicitACLCategories in server.c), joined with the declared ones. */
function allAclCategories(command: Command): ReadonlySet<AclCategory> {
  // A module declares all of its categories.
  if (command.flags.includes('module')) return new Set(command.aclCategories);
  const categories = new Set<AclCategory>(command.aclCategories ?? []);
  const has = (flag: CommandFlag): boolean => command.flags.includes(flag);
  if (has('write')) categories.add('write');
  if (has('readonly') && !categories.has('scripting')) categories.add('read');
  if (has('admin')) categories.add('admin').add('dangerous');
  if (has('pubsub')) categories.add('pubsub');
  if (has('fast')) categories.add('fast');
  if (has('blocking')) categories.add('blocking');
  if (!categories.has('fast')) categories.add('slow');
  return categories;
}

/** Returns null if there are no keys, or their positions depend on the arguments. */
function fixedKeyRange({ keyPositions, keySpecs = [] }: Command): KeyRange | null {
  if (keyPositions !== undefined) return null;
  const range = keyRangeOf(keySpecs);
  return range.isMovable || range.first === 0 ? null : range;
}
