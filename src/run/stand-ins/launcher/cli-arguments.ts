/** The arguments of redis-cli that scripts use. https://redis.io/docs/latest/develop/tools/cli/ */
import { escaped } from '../../../base/arguments.js';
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
  /** Null: unless it prints to a terminal. */
  isRaw: boolean | null;
  failsOnError: boolean;
  warnsOfPassword: boolean;
  showsVersion: boolean;
  followsRedirects: boolean;
  /** Standard input is the last argument of the command. */
  appendsInput: boolean;
  mode: 'commands' | 'scan' | 'pipe';
  pattern: ByteString | null;
  count: ByteString | null;
  /** The file of --eval. */
  script: ByteString | null;
  /** Empty: the commands are the lines of standard input. */
  command: readonly ByteString[];
}

/** The message goes to stderr as it is, and the exit code is 1. */
export class CliRefusal extends Error {}

/** The real redis-cli would have done it. */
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
};
const SWITCHES: Readonly<Record<string, Change>> = {
  '-c': { followsRedirects: true },
  '-x': { appendsInput: true },
  '--scan': { mode: 'scan' },
  '--pipe': { mode: 'pipe' },
  '--raw': { isRaw: true },
  '--no-raw': { isRaw: false },
  '-e': { failsOnError: true },
  '--no-auth-warning': { warnsOfPassword: false },
  '-v': { showsVersion: true },
  '--version': { showsVersion: true },
};

/** @throws CliRefusal */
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
  };
  const rest = [...args];
  while (rest[0]?.startsWith('-')) {
    const flag = rest.shift() as string;
    const withValue = WITH_VALUE[flag];
    if (flag === '-p' && needsDigitInPort(version) && !/^\s*[+-]?\d/.test(rest[0] ?? '0'))
      throw new CliRefusal('Invalid server port.');
    if (SWITCHES[flag] !== undefined) Object.assign(given, SWITCHES[flag]);
    else if (withValue !== undefined && rest.length > 0)
      Object.assign(given, withValue(rest.shift() as string));
    else if (withValue === undefined && /^--?[\w-]+$/.test(flag)) throw lacks(flag);
    else throw new CliRefusal(`Unrecognized option or bad number of args for: '${flag}'`);
    if (checksPortRange(version) && (given.port < 0 || given.port > 65_535))
      throw new CliRefusal('Invalid server port.');
  }
  return { ...given, command: rest };
}

export function lacks(what: string): CliRefusal {
  const known = [...Object.keys(WITH_VALUE), ...Object.keys(SWITCHES)].join(' ');
  return new UnsupportedCliFeature(
    `redis-test-cluster: the stand-in for redis-cli does not have ${escaped(what)}. It sends commands, and has the options ${known}. For anything else, use the real redis-cli.`,
  );
}

function fromUrl(url: ByteString): Change {
  const [, scheme, login, host = '', port, database] =
    /^(?:redis|valkey)(s?):\/\/(?:([^@]*)@)?(\[[^\]]*\]|[^:/]*)(?::([^/]*))?(?:\/(.+)?)?$/is.exec(url) ?? [];
  if (scheme === undefined) throw new CliRefusal('Invalid URI scheme');
  if (scheme !== '') throw lacks('TLS');
  const decoded = (text: string): ByteString =>
    text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  // Without a colon, it is the password.
  const [, user, password] = /^(?:([^:]*):)?(.*)$/s.exec(login ?? '') ?? [];
  return {
    ...(user ? { user: decoded(user) } : {}),
    ...(login !== undefined && { password: decoded(password ?? '') }),
    ...(host !== '' && { host: toByteString(host.replace(/^\[|\]$/g, '')) }),
    ...(port !== undefined && { port: integerOf(port) }),
    ...(database !== undefined && { database: integerOf(database) }),
  };
}

/** As atoi(). */
function integerOf(text: string): number {
  return Number.parseInt(text, 10) || 0;
}
