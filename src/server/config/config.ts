// The configuration of a node: the value of every directive, and CONFIG GET, SET and REWRITE on them (config.c).
// https://redis.io/docs/latest/commands/config-get/ https://redis.io/docs/latest/commands/config-set/
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { allOf, type ReleasePredicate, since, until } from '../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../resp/byte-string.js';
import { LOADING } from '../resp/errors/index.js';
import { ErrorReply } from '../resp/reply.js';
import { splitArguments } from '../resp/split-arguments.js';
import { globMatches } from '../structures/glob.js';
import { ConfigError } from './config-error.js';
import { type ConfigLine, type ConfigValue, configLinesOf } from './config-file.js';
import type { AcceptedValue, RefusedValue } from './directive.js';
import {
  type ConfigurableModule,
  type ConfigValues,
  DIRECTIVE_NAMES,
  DIRECTIVES,
  type DirectiveEntry,
  type DirectiveName,
  directiveEntries,
  directiveFor,
  isHidden,
} from './directives.js';
import { isIgnoredNewerDirective } from './ignored-directives.js';
import { type RewrittenDirective, rewriteConfigText, sentinelDirectives } from './rewrite.js';

export type { ConfigLine, ConfigValue } from './config-file.js';
export type { RefusedValue } from './directive.js';
export type { ConfigValues, DirectiveName } from './directives.js';

/** Directives by name, or the lines of a file. */
export type ConfigInput = Readonly<Record<string, ConfigValue | undefined>> | readonly ConfigLine[];

/** The circumstances of a CONFIG SET. */
export interface ConfigSetContext {
  /** The node is loading its dataset. */
  readonly isLoading?: boolean;
  /** The client is on the same machine. */
  readonly isLocal?: boolean;
}

/**
 * Called with the names of changed directives. A listener that cannot apply them (a port is busy) returns the reason.
 * CONFIG SET then restores the old values, and calls the listeners again.
 */
export type ConfigListener = (names: ReadonlySet<DirectiveName>) => RefusedChange | undefined;

export interface RefusedChange extends RefusedValue {
  readonly name: DirectiveName;
}

/** The lines of a configuration file that set no directive's value. */
export interface NonDirectiveLines {
  readonly users: readonly ConfigLine[];
  readonly modules: readonly ConfigLine[];
  /** The `rename-command` lines. Their arguments are the old name, and the new one or '' to disable. */
  readonly renamedCommands: readonly ConfigLine[];
  /** The `sentinel` lines, which only a Sentinel accepts. */
  readonly sentinel: readonly ConfigLine[];
}

type MutableValues = Record<string, unknown>;

/** Retired directives, and the releases that ignore them in a file. CONFIG GET and SET do not know them there. */
const IGNORED = new Map<string, ReleasePredicate>([
  ['list-max-ziplist-entries', since('3.2')],
  ['list-max-ziplist-value', since('3.2')],
  ['lua-replicate-commands', since('7.0')],
  ['io-threads-do-reads', since({ redis: '8.0', valkey: '8.1' })],
  ['dynamic-hz', since({ valkey: '8.1' })],
  ['events-per-io-thread', since({ valkey: '9.1' })],
  ['sanitize-dump-payload', since({ valkey: '9.1' })],
  // Not retired: a security patch added this directive to Debian's Redis 7.0.
  ['lua-enable-deprecated-api', allOf(since('7.0'), until('7.2'))],
]);

/** A release's defaults. They are the prototype of each node's values, so a node stores only what was set. */
interface Defaults {
  readonly values: MutableValues;
  readonly texts: ReadonlyMap<DirectiveName, ByteString>;
  /** Caches the defaults' CONFIG REWRITE lines, because a Sentinel rewrites its file repeatedly during a failover. */
  readonly rewritten: Map<string, RewrittenDirective>;
}

const defaultsByEntries = new Map<ReadonlyMap<string, DirectiveEntry>, Defaults>();

/** The defaults, including those of directives that only other releases know. */
function defaultsOf(version: RedisVersion, entries: ReadonlyMap<string, DirectiveEntry>): Defaults {
  let defaults = defaultsByEntries.get(entries);
  if (defaults === undefined) {
    const directives = DIRECTIVE_NAMES.map((name) => [name, directiveFor(version, name)] as const);
    for (const { directiveName, directive } of entries.values())
      if (!Object.hasOwn(DIRECTIVES, directiveName)) directives.push([directiveName, directive]);
    defaults = {
      values: Object.fromEntries(directives.map(([name, { defaultValue }]) => [name, defaultValue])),
      texts: new Map(directives.map(([name, { defaultValue, print }]) => [name, print(defaultValue)])),
      rewritten: new Map(),
    };
    defaultsByEntries.set(entries, defaults);
  }
  return defaults;
}

/** Whether cluster mode sets `databases` to 1. Valkey 9 has cluster-databases instead. */
const TELLS_ONE_DATABASE = allOf(since('7.2'), until({ valkey: '9.0' }));

const SENTINEL_DEFAULTS = { port: 26_379, 'protected-mode': false };

const sortsNames = since({ valkey: '9.1.0' });

export class Config {
  readonly version: RedisVersion;
  /** The current values, as plain properties for hot paths. */
  readonly values: ConfigValues;
  readonly fileOnly: NonDirectiveLines;
  readonly #defaults: Defaults;
  readonly #values: MutableValues;
  readonly #entries: ReadonlyMap<string, DirectiveEntry>;
  readonly #modules: readonly ConfigurableModule[];
  /** The values as CONFIG GET prints them. Directives that were never set are only in #defaults. */
  readonly #texts = new Map<DirectiveName, ByteString>();
  /** The startup values of directives that restrict later changes (`refusesLater`). */
  readonly #atStart = new Map<DirectiveName, unknown>();
  /** The directives that CONFIG SET has changed. */
  readonly #changed = new Set<DirectiveName>();
  readonly #mirrors = new Map<DirectiveName, () => ByteString>();
  /** Counts changes that can affect the reply to a heartbeat: of directives, users and Sentinel settings. */
  changes = 0;
  readonly #listeners: ConfigListener[] = [];

  /** @throws ConfigError if a real server would refuse to start. */
  constructor(
    input: ConfigInput = {},
    version: RedisVersion = DEFAULT_VERSION,
    isSentinel = false,
    modules: readonly ConfigurableModule[] = [],
  ) {
    this.version = version;
    this.#entries = directiveEntries(version, modules);
    this.#modules = modules;
    this.#defaults = defaultsOf(version, this.#entries);
    this.#values = Object.create(this.#defaults.values) as MutableValues;
    this.values = this.#values as ConfigValues;
    const lines = isLines(input) ? input : configLinesOf(input);
    const sentinel = isSentinel ? lines.filter(({ name }) => name === 'sentinel') : [];
    const others = isSentinel
      ? [...configLinesOf(SENTINEL_DEFAULTS), ...lines.filter(({ name }) => name !== 'sentinel')]
      : lines;
    // The option --sentinel arrives as a line without arguments.
    this.fileOnly = { ...this.#load(others), sentinel: sentinel.filter(({ args }) => args.length > 0) };
    for (const name of Object.keys(this.#values) as DirectiveName[]) {
      if (this.#entries.get(name)?.directive.refusesLater !== undefined)
        this.#atStart.set(name, this.#values[name]);
    }
  }

  /** CONFIG GET: the matching names and values. A name given without wildcards keeps the client's spelling. */
  get(patterns: readonly ByteString[]): [name: ByteString, value: ByteString][] {
    const matches = new Map<string, [ByteString, ByteString]>();
    for (const pattern of patterns) {
      if (!/[[*?]/.test(pattern)) {
        const lower = toLowerAscii(pattern);
        const entry = this.#entries.get(lower);
        if (entry !== undefined && !matches.has(lower)) {
          matches.set(lower, [pattern, this.textOf(entry.directiveName)]);
        }
        continue;
      }
      const lowerPattern = asCString(pattern);
      for (const { name, directiveName, directive } of this.#entries.values()) {
        if (isHidden(directive, this.version) || matches.has(name)) continue;
        if (globMatches(lowerPattern, name, true)) matches.set(name, [name, this.textOf(directiveName)]);
      }
    }
    const found = [...matches.values()];
    return sortsNames(this.version) ? found.sort(([one], [other]) => (one < other ? -1 : 1)) : found;
  }

  /** The value of one directive as CONFIG GET prints it. */
  textOf(name: DirectiveName): ByteString {
    return this.#mirrors.get(name)?.() ?? this.#storedText(name);
  }

  /** CONFIG SET: applies all pairs or none. Returns null on success. */
  set(
    pairs: readonly (readonly [name: ByteString, value: ByteString])[],
    origin: ConfigSetContext = {},
  ): ErrorReply | null {
    const chosen: { readonly entry: DirectiveEntry; readonly value: ByteString }[] = [];
    let refusal: ErrorReply | null = null;
    for (const [givenName, value] of pairs) {
      const entry = this.#entries.get(toLowerAscii(givenName));
      refusal = entry === undefined ? this.#unknown(givenName) : this.#refusalOf(entry, givenName, origin);
      if (refusal !== null || entry === undefined) return refusal;
      // An alias is another entry: a directive may be given once under each of its names.
      if (chosen.some((other) => other.entry === entry)) return setFailed(givenName, 'duplicate parameter');
      chosen.push({ entry, value });
    }
    return this.#setAll(chosen);
  }

  /** Changes a directive without the checks of CONFIG SET, and tells the listeners. */
  assign<N extends DirectiveName>(name: N, value: ConfigValues[N]): void {
    this.#store(name, { value, text: DIRECTIVES[name].print(value as never) });
    this.#apply(new Set([name]));
  }

  /** The present values of the directives that CONFIG SET has changed. */
  saveChanges(): ReadonlyMap<DirectiveName, AcceptedValue<unknown>> {
    return new Map(
      [...this.#changed].map((name) => [name, { value: this.#values[name], text: this.#storedText(name) }]),
    );
  }

  restoreChanges(saved: ReadonlyMap<DirectiveName, AcceptedValue<unknown>>): void {
    for (const [name, accepted] of saved) {
      this.#store(name, accepted);
      this.#changed.add(name);
    }
    this.#apply(new Set(saved.keys()));
  }

  /** CONFIG GET of `name` prints what `read` gives: for values that other parts of the node own (replicaof, dir). */
  mirror(name: DirectiveName, read: () => ByteString): void {
    this.#mirrors.set(name, read);
  }

  onChange(listener: ConfigListener): void {
    this.#listeners.push(listener);
  }

  /** Whether the directive's value is a secret. `name` is case-insensitive. */
  isSensitive(name: ByteString): boolean {
    return this.#entries.get(toLowerAscii(name))?.directive.sensitive === true;
  }

  /**
   * CONFIG REWRITE.
   * @param oldText null if there is no file yet.
   * @param users the ACL rules of every user as `user` lines have them.
   * @param withAll also writes directives that have their default values.
   * @param sentinelLines the state of a Sentinel, as whole lines.
   */
  rewrite(
    oldText: ByteString | null,
    users: readonly ByteString[] = [],
    withAll = false,
    sentinelLines: readonly ByteString[] = [],
  ): ByteString {
    const directives: RewrittenDirective[] = [];
    for (const entry of this.#entries.values()) {
      const { name, directiveName, isAlias } = entry;
      if (isAlias) continue;
      // A Sentinel has no dataset to save.
      if (name === 'save' && sentinelLines.length > 0) directives.push({ name, lines: [] });
      else if (withAll || this.#texts.has(directiveName) || this.#mirrors.has(directiveName))
        directives.push(this.#rewritten(entry, withAll));
      else {
        const usual = this.#defaults.rewritten.get(name) ?? this.#rewritten(entry, false);
        this.#defaults.rewritten.set(name, usual);
        directives.push(usual);
      }
    }
    const userLines =
      this.values.aclfile === '' ? users.map((user) => ({ line: `user ${user}`, force: true })) : [];
    directives.push({ name: 'user', lines: userLines }, { name: 'loadmodule', lines: [] });
    directives.push(...sentinelDirectives(sentinelLines));
    return rewriteConfigText(oldText, directives, (name) =>
      // A later release may need its directives when it reads the same file, so they are not commented out.
      isIgnoredNewerDirective(name, this.version) ? name : this.#entries.get(name)?.directiveName,
    );
  }

  #rewritten({ name, directiveName, directive }: DirectiveEntry, isForced: boolean): RewrittenDirective {
    const text = this.textOf(directiveName);
    const lines = this.#mirrors.has(directiveName)
      ? mirroredLines(directiveName, text, this.values)
      : directive.rewrite(name, this.#values[directiveName], text);
    return { name, lines: isForced ? lines.map(({ line }) => ({ line, force: true })) : lines };
  }

  #refusalOf(entry: DirectiveEntry, givenName: ByteString, origin: ConfigSetContext): ErrorReply | null {
    const { directive } = entry;
    if (directive.immutable === true) return setFailed(givenName, "can't set immutable config");
    if (directive.protected === true) {
      const allowed = this.values['enable-protected-configs'];
      const isAllowed = allowed === 'yes' || (allowed === 'local' && origin.isLocal === true);
      if (!isAllowed) return setFailed(givenName, "can't set protected config");
    }
    return directive.denyLoading === true && origin.isLoading === true ? LOADING : null;
  }

  #setAll(
    chosen: readonly { readonly entry: DirectiveEntry; readonly value: ByteString }[],
  ): ErrorReply | null {
    const before = chosen.map(({ entry: { directiveName } }) => ({
      directiveName,
      value: this.#values[directiveName],
      text: this.#storedText(directiveName),
    }));
    const restore = (): void => {
      for (const { directiveName, value, text } of before) this.#store(directiveName, { value, text });
    };
    const changed = new Set<DirectiveName>();
    for (const { entry, value } of chosen) {
      const { directive, directiveName } = entry;
      const args = directive.multiArgument !== true ? [value] : value === '' ? [] : value.split(' ');
      const result = this.#parse(entry, args, false);
      const refused = 'refused' in result ? result.refused : this.#refusesLater(entry, result.value);
      if ('refused' in result || refused !== null) {
        restore();
        return setFailed(entry.name, refused ?? '');
      }
      if (directive.volatile === true || result.text !== this.#storedText(directiveName))
        changed.add(directiveName);
      this.#store(directiveName, result);
    }
    const refused = this.#apply(changed);
    if (refused === undefined) {
      for (const name of changed) this.#changed.add(name);
      return null;
    }
    restore();
    this.#apply(changed);
    return setFailed(
      chosen.find(({ entry }) => entry.directiveName === refused.name)?.entry.name ?? refused.name,
      refused.refused,
    );
  }

  #refusesLater({ directive, directiveName }: DirectiveEntry, value: unknown): string | null {
    if (directive.refusesLater === undefined) return null;
    return directive.refusesLater(value, this.#atStart.get(directiveName) ?? directive.defaultValue);
  }

  #unknown(name: ByteString): ErrorReply {
    const reason = this.#whyUnsupported(toLowerAscii(asCString(name)));
    return reason === null ? unknownOption(name) : setFailed(name, reason);
  }

  /** The refusal for a directive of a loaded module that we do not implement; null for other names. */
  #whyUnsupported(name: ByteString): string | null {
    const isOfModule = this.#modules.some(
      ({ directivePrefix }) => directivePrefix !== undefined && name.startsWith(directivePrefix),
    );
    return isOfModule
      ? `${name} is not supported by redis-test-cluster; use a real server (the option engine)`
      : null;
  }

  #apply(changed: ReadonlySet<DirectiveName>): RefusedChange | undefined {
    if (changed.size === 0) return undefined;
    this.changes++;
    for (const listener of this.#listeners) {
      const refused = listener(changed);
      if (refused !== undefined) return refused;
    }
    return undefined;
  }

  #load(lines: readonly ConfigLine[]): Omit<NonDirectiveLines, 'sentinel'> {
    const fileOnly = {
      users: [] as ConfigLine[],
      modules: [] as ConfigLine[],
      renamedCommands: [] as ConfigLine[],
    };
    const loaded = new Set<DirectiveName>();
    for (const line of lines) {
      if (line.args.length === 1 && isIgnoredNewerDirective(line.name, this.version)) continue;
      const entry = this.#entries.get(line.name);
      const reason =
        entry === undefined
          ? (this.#whyUnsupported(line.name) ?? keepFileOnly(line, fileOnly, this.version))
          : this.#loadDirective(entry, line, loaded);
      if (reason !== null) throw new ConfigError(reason, line.number, line.text);
    }
    if (this.values['cluster-enabled']) {
      if (this.values.replicaof !== null)
        throw new ConfigError('replicaof directive not allowed in cluster mode');
      if (TELLS_ONE_DATABASE(this.version)) this.#store('databases', { value: 1, text: '1' });
    }
    return fileOnly;
  }

  #loadDirective(entry: DirectiveEntry, { args }: ConfigLine, loaded: Set<DirectiveName>): string | null {
    let given = args;
    if (entry.directive.multiArgument !== true) {
      if (args.length !== 1) return 'wrong number of arguments';
    } else if (args.length === 1 && args[0] !== '') {
      given = splitArguments(args[0]!, this.version) ?? [];
    }
    const result = this.#parse(entry, given, loaded.has(entry.directiveName));
    if ('refused' in result) return result.refused;
    loaded.add(entry.directiveName);
    this.#store(entry.directiveName, result);
    return null;
  }

  #parse(
    { directive, directiveName }: DirectiveEntry,
    args: readonly ByteString[],
    repeatedInFile: boolean,
  ): AcceptedValue<unknown> | RefusedValue {
    return directive.parse(args, {
      version: this.version,
      others: this.#values,
      previous: this.#values[directiveName],
      repeatedInFile,
    });
  }

  #storedText(name: DirectiveName): ByteString {
    return this.#texts.get(name) ?? this.#defaults.texts.get(name) ?? '';
  }

  #store(name: DirectiveName, { value, text }: AcceptedValue<unknown>): void {
    this.#values[name] = value;
    this.#texts.set(name, text);
  }
}

function isLines(input: ConfigInput): input is readonly ConfigLine[] {
  return Array.isArray(input);
}

/** In these releases, a module directive has a dot in its name. Later, any unknown line may be one. */
const knowsModulesByPoint = until({ redis: '8.6.0' });

/** Collects or ignores a line that sets no value. Returns the error text, or null. */
function keepFileOnly(
  line: ConfigLine,
  fileOnly: { users: ConfigLine[]; modules: ConfigLine[]; renamedCommands: ConfigLine[] },
  version: RedisVersion,
): string | null {
  const { name, args } = line;
  if (IGNORED.get(name)?.(version) && args.length === 1) return null;
  if (name === 'rename-command' && args.length === 2) {
    fileOnly.renamedCommands.push(line);
  } else if (name === 'user' && args.length >= 1) {
    fileOnly.users.push(line);
  } else if (name === 'loadmodule' && args.length >= 1) {
    fileOnly.modules.push(line);
  } else if (name === 'sentinel' && args.length > 0) {
    return 'sentinel directive while not in sentinel mode';
  } else {
    return name.includes('.') && args.length === 0 && knowsModulesByPoint(version)
      ? 'Module config specified without value'
      : 'Bad directive or wrong number of arguments';
  }
  return null;
}

/** A mirrored replicaof is not written in cluster mode, where nodes.conf has the role. */
function mirroredLines(
  name: DirectiveName,
  text: ByteString,
  values: ConfigValues,
): readonly { line: ByteString; force: boolean }[] {
  if (text === '' || (name === 'replicaof' && values['cluster-enabled'])) return [];
  if (name === 'dir') return DIRECTIVES.dir.rewrite(name, text, text);
  return [{ line: `${name} ${text}`, force: true }];
}

function unknownOption(name: ByteString): ErrorReply {
  return new ErrorReply(`ERR Unknown option or number of arguments for CONFIG SET - '${asCString(name)}'`);
}

function setFailed(name: ByteString, reason: string): ErrorReply {
  return new ErrorReply(
    `ERR CONFIG SET failed (possibly related to argument '${asCString(name)}') - ${reason}`,
  );
}
