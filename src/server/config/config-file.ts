// Reads redis.conf texts and command lines of redis-server into directives (loadServerConfigFromString in config.c, main in server.c).
// https://redis.io/docs/latest/operate/oss_and_stack/management/config/
import { DEFAULT_VERSION, newestLoadableRelease, type RedisVersion } from '../releases/releases.js';
import { until } from '../releases/since.js';
import { type ByteString, toByteString, toLowerAscii } from '../resp/byte-string.js';
import { splitArguments } from '../resp/split-arguments.js';
import { ConfigError } from './config-error.js';
import { directiveEntries } from './directives.js';
import { quoteArgument } from './quote-argument.js';
import { REWRITE_SIGNATURE } from './rewrite.js';

export interface ConfigLine {
  /** The name, in lower case. */
  readonly name: ByteString;
  readonly args: readonly ByteString[];
  /** The line number, from 1; null if the line was not parsed from text. */
  readonly number: number | null;
  /** The line as written, trimmed. */
  readonly text: ByteString;
}

/** @param include returns the texts of the files that an `include` names, possibly by a glob pattern. */
export function parseConfigFile(
  text: ByteString,
  include: (pattern: ByteString) => readonly ByteString[] = cannotInclude,
  version: RedisVersion = DEFAULT_VERSION,
): ConfigLine[] {
  const lines: ConfigLine[] = [];
  const isRewritten = text.includes(REWRITE_SIGNATURE);
  for (const [index, rawLine] of text.split('\n').entries()) {
    const line = trimLine(rawLine);
    if (line === '' || line.startsWith('#')) continue;
    const split = splitArguments(line, version);
    if (split === null) throw new ConfigError('Unbalanced quotes in configuration line', index + 1, line);
    const [name, ...args] = split;
    if (name === undefined) continue;
    const parsed: ConfigLine = { name: toLowerAscii(name), args, number: index + 1, text: line };
    // CONFIG REWRITE also writes what only CONFIG SET accepts, and the node must start from that file.
    if (!isRewritten && isOnlyForConfigSet(parsed, version))
      throw new ConfigError('Bad directive or wrong number of arguments', index + 1, line);
    if (parsed.name === 'include' && args.length === 1) {
      for (const included of include(args[0]!)) lines.push(...parseConfigFile(included, include, version));
    } else {
      lines.push(...(isRewritten ? withOwnName(parsed, version) : [parsed]));
    }
  }
  return lines;
}

const readsFilesApart = until('7.0');

/** Redis 6.2 has separate code for files, which accepts less. */
function isOnlyForConfigSet({ name, args }: ConfigLine, version: RedisVersion): boolean {
  if (!readsFilesApart(version)) return false;
  if (name === 'client-output-buffer-limit') return args.length !== 4;
  return name === 'watchdog-period' || name === 'loading-process-events-interval-bytes';
}

/** CONFIG REWRITE of a later release uses newer names, and adds directives that this release lacks: see newestLoadableRelease(). */
function withOwnName(line: ConfigLine, version: RedisVersion): ConfigLine[] {
  const own = directiveEntries(version);
  const later = own.has(line.name)
    ? undefined
    : directiveEntries(newestLoadableRelease(version)).get(line.name);
  if (later === undefined) return [line];
  const name = [...own.values()].find(({ directiveName }) => directiveName === later.directiveName)?.name;
  return name === undefined ? [] : [{ ...line, name }];
}

export interface CommandLine {
  /** Path of the configuration file, or null. */
  readonly file: string | null;
  readonly readsStdin: boolean;
  /** The `--directive value` options, as text to append to the file. */
  readonly options: ByteString;
}

/** @param argv the arguments after the name of the program. */
export function parseCommandLine(argv: readonly string[]): CommandLine {
  const file = argv[0] !== undefined && !argv[0].startsWith('-') ? argv[0] : null;
  const first = file === null ? 0 : 1;
  const last = argv.length - 1;
  let readsStdin = false;
  let options = '';
  // An option name directly after a bare option name is its argument, as in --requirepass --x. The
  // exceptions are --save and --sentinel.
  let optionMayStart = true;
  for (let index = first; index <= last; index++) {
    const arg = toByteString(argv[index]!);
    if (arg === '-' && (index === 0 || index === last)) {
      readsStdin = true;
    } else if (optionMayStart && arg.startsWith('--')) {
      const next = argv[index + 1];
      options += `${options === '' ? '' : '\n'}${arg.slice(2)} `;
      const hasArguments = splitArguments(arg)?.length !== 1;
      const nextIsOption = next?.startsWith('--') === true;
      const lower = arg.toLowerCase();
      // A --save without arguments means `save ""`. Scripts produce it from an empty list.
      if (!hasArguments && lower === '--save' && (nextIsOption || next === undefined)) options += '""';
      optionMayStart = hasArguments || (nextIsOption && (lower === '--save' || lower === '--sentinel'));
    } else {
      options += `${quoteArgument(arg)} `;
      optionMayStart = true;
    }
  }
  return { file, readsStdin, options };
}

/**
 * The value of a redis.conf directive. An array holds several arguments. For `user` and `rename-command`, each string is a
 * whole line.
 */
export type ConfigValue = string | number | boolean | readonly (string | number)[];

/** Directives that may have several lines, each with several arguments. */
const REPEATED = new Set(['user', 'rename-command', 'sentinel']);

/** Converts an object of directives to configuration lines. */
export function configLinesOf(directives: Readonly<Record<string, ConfigValue | undefined>>): ConfigLine[] {
  const lines: ConfigLine[] = [];
  for (const [name, value] of Object.entries(directives)) {
    if (value === undefined) continue;
    const given = argumentsOf(value).map(toByteString);
    const isRepeated = REPEATED.has(toLowerAscii(name));
    for (const args of isRepeated ? repeatedLines(name, given) : [given]) lines.push(lineOf(name, args));
  }
  return lines;
}

function lineOf(name: string, args: readonly ByteString[]): ConfigLine {
  const text = [name, ...args.map((arg) => (/^[!#-&(-~]+$/.test(arg) ? arg : quoteArgument(arg)))].join(' ');
  return { name: toLowerAscii(name), args, number: null, text };
}

/** If the first string has a space, each string is a whole line, since user and command names have none. */
function repeatedLines(name: string, given: readonly ByteString[]): readonly (readonly ByteString[])[] {
  if (given[0]?.includes(' ') !== true) return [given];
  return given.map((line) => {
    const args = splitArguments(line);
    if (args === null)
      throw new ConfigError('Unbalanced quotes in configuration line', null, `${name} ${line}`);
    return args;
  });
}

function argumentsOf(value: ConfigValue): string[] {
  if (typeof value === 'boolean') return [value ? 'yes' : 'no'];
  return typeof value === 'object' ? value.map(String) : [String(value)];
}

function trimLine(line: ByteString): ByteString {
  return line.replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '');
}

function cannotInclude(pattern: ByteString): never {
  throw new ConfigError(`Fatal error, can't open config file '${pattern}': No such file or directory`);
}
