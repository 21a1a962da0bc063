/** The arguments of redis-cli that scripts use. https://redis.io/docs/latest/develop/tools/cli/ */
import { escapeControlCharacters } from '../../../base/arguments.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import { since } from '../../../server/releases/since.js';
import { type ByteString, fromByteString, toByteString } from '../../../server/resp/byte-string.js';

export interface CliArguments {
  host: string;
  port: number;
  socket: string | null;
  user: ByteString | null;
  password: ByteString | null;
  database: number;
  /** The setting of --raw or --no-raw. With null, the output is raw unless it goes to a terminal. */
  isRaw: boolean | null;
  failsOnError: boolean;
  warnsOfPassword: boolean;
  showsVersion: boolean;
  followsRedirects: boolean;
  /** Whether standard input is appended to the command as its last argument (-x). */
  appendsInput: boolean;
  mode: 'commands' | 'scan' | 'pipe' | 'create';
  /** The addresses of the nodes for `--cluster create`, as they were typed. */
  nodes: readonly ByteString[];
  /** The number of replicas for each master (--cluster-replicas). */
  replicas: number;
  /** Whether every question counts as answered with yes (--cluster-yes). */
  isConfirmed: boolean;
  pattern: ByteString | null;
  count: ByteString | null;
  /** The path of the Lua script that was given with --eval. */
  script: ByteString | null;
  /** The Redis command and its arguments. If it is empty, commands are read from standard input. */
  command: readonly ByteString[];
}

/** An error that ends redis-cli with exit code 1. Its message is printed to stderr unchanged. */
export class CliRefusal extends Error {}

/** Thrown for a feature that the real redis-cli has, but this emulation lacks. */
export class UnsupportedCliFeature extends CliRefusal {}

const checksPortRange = since('7.2');
const needsDigitInPort = since({ valkey: '9.0' });

type Change = Partial<CliArguments>;

const WITH_VALUE: Readonly<Record<string, (value: ByteString) => Change>> = {
  '-h': (host) => ({ host }),
  '-p': (port) => ({ port: integerOf(port) }),
  '-s': (path) => ({ socket: fromByteString(path) }),
  '-n': (database) => ({ database: integerOf(database) }),
  '-a': (password) => ({ password }),
  '--pass': (password) => ({ password }),
  '--user': (user) => ({ user }),
  '-u': fromUrl,
  '--pattern': (pattern) => ({ pattern }),
  '--count': (count) => ({ count }),
  '--eval': (script) => ({ script }),
  '--cluster-replicas': (replicas) => ({ replicas: integerOf(replicas) }),
};
const SWITCHES: Readonly<Record<string, Change>> = {
  '-c': { followsRedirects: true },
  '-x': { appendsInput: true },
  '--scan': { mode: 'scan' },
  '--pipe': { mode: 'pipe' },
  '--cluster-yes': { isConfirmed: true },
  '--raw': { isRaw: true },
  '--no-raw': { isRaw: false },
  '-e': { failsOnError: true },
  '--no-auth-warning': { warnsOfPassword: false },
  '-v': { showsVersion: true },
  '--version': { showsVersion: true },
};

/** Parses the command line of redis-cli. It throws CliRefusal for an invalid or unsupported option. */
export function parseCliArguments(args: readonly ByteString[], version: RedisVersion): CliArguments {
  const given: CliArguments = {
    ...{ host: '127.0.0.1', port: 6379, socket: null, user: null, password: null, database: 0, isRaw: null },
    ...{ failsOnError: false, warnsOfPassword: true, showsVersion: false, command: [] },
    ...{
      followsRedirects: false,
      appendsInput: false,
      mode: 'commands',
      pattern: null,
      count: null,
      script: null,
    },
    ...{ nodes: [], replicas: 0, isConfirmed: false },
  };
  const rest = [...args];
  while (rest[0]?.startsWith('-')) {
    const flag = rest.shift() as string;
    const withValue = WITH_VALUE[flag];
    if (flag === '-p' && needsDigitInPort(version) && !/^\s*[+-]?\d/.test(rest[0] ?? '0'))
      throw new CliRefusal('Invalid server port.');
    if (flag === '--cluster') given.mode = clusterModeOf(rest.shift());
    else if (SWITCHES[flag] !== undefined) Object.assign(given, SWITCHES[flag]);
    else if (withValue !== undefined && rest.length > 0)
      Object.assign(given, withValue(rest.shift() as string));
    else if (withValue === undefined && /^--?[\w-]+$/.test(flag)) throw unsupportedCliFeature(flag);
    else throw new CliRefusal(`Unrecognized option or bad number of args for: '${flag}'`);
    if (checksPortRange(version) && (given.port < 0 || given.port > 65_535))
      throw new CliRefusal('Invalid server port.');
    if (given.mode !== 'create') continue;
    // Options may stand before and after the addresses. Only the first run of other words counts.
    const nextFlag = rest.findIndex((word) => word.startsWith('-'));
    const words = rest.splice(0, nextFlag < 0 ? rest.length : nextFlag);
    if (given.nodes.length === 0) given.nodes = words;
  }
  return { ...given, command: rest };
}

function clusterModeOf(subcommand = ''): CliArguments['mode'] {
  if (subcommand !== 'create') throw unsupportedCliFeature(`--cluster ${subcommand}`.trimEnd());
  return subcommand;
}

export function unsupportedCliFeature(what: string): CliRefusal {
  const known = [...Object.keys(WITH_VALUE), ...Object.keys(SWITCHES), '--cluster create'].join(' ');
  return new UnsupportedCliFeature(
    `redis-test-cluster: the stand-in for redis-cli does not have ${escapeControlCharacters(what)}. It sends commands, and has the options ${known}. For anything else, use the real redis-cli.`,
  );
}

function fromUrl(url: ByteString): Change {
  const [, scheme, login, host = '', port, database] =
    /^(?:redis|valkey)(s?):\/\/(?:([^@]*)@)?(\[[^\]]*\]|[^:/]*)(?::([^/]*))?(?:\/(.+)?)?$/is.exec(url) ?? [];
  if (scheme === undefined) throw new CliRefusal('Invalid URI scheme');
  if (scheme !== '') throw unsupportedCliFeature('TLS');
  const decoded = (text: string): ByteString =>
    text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  // redis-cli treats credentials without a colon as a password.
  const [, user, password] = /^(?:([^:]*):)?(.*)$/s.exec(login ?? '') ?? [];
  return {
    ...(user ? { user: decoded(user) } : {}),
    ...(login !== undefined && { password: decoded(password ?? '') }),
    ...(host !== '' && { host: toByteString(host.replace(/^\[|\]$/g, '')) }),
    ...(port !== undefined && { port: integerOf(port) }),
    ...(database !== undefined && { database: integerOf(database) }),
  };
}

/** Parses an integer like C's atoi(), which returns 0 for invalid text. */
function integerOf(text: string): number {
  return Number.parseInt(text, 10) || 0;
}
