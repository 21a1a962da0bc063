/** The connection of the stand-in for redis-cli, and how it prints replies. */
import { Readable } from 'node:stream';
import { quoteArgument } from '../../../server/config/quote-argument.js';
import { type RedisVersion, termsFor } from '../../../server/releases/releases.js';
import { since } from '../../../server/releases/since.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { printsPlainText } from '../../../server/resp/plain-text-commands.js';
import { ReplyDecoder } from '../../../server/resp/reply-decoder.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';
import { type CliArguments, CliRefusal } from './cli-arguments.js';

export interface CliConnection {
  /** The IP address that the host's name has led to. */
  readonly ip?: string | undefined;
  write(bytes: ByteString): void;
  close(): void;
}

/** What `--cluster create` needs besides connections. */
export interface ClusterCreateEnvironment {
  /** Whether the environment variable REDISCLI_CLUSTER_YES is 1. */
  readonly isConfirmed: boolean;
  /** Reads up to so many bytes of standard input, which may be a terminal or have no end. */
  readAnswer(length: number): ByteString;
  sleep(ms: number): Promise<unknown>;
}

export interface CliEnvironment {
  readonly version: RedisVersion;
  /** The password from the environment variable REDISCLI_AUTH. */
  readonly password: ByteString | undefined;
  readonly isTty: boolean;
  /** Whether an UnsupportedCliFeature is thrown to the caller instead of printed. */
  readonly throwsIfUnsupported?: boolean;
  /** Missing in a container, where redis-cli reaches only one server. */
  readonly creation?: ClusterCreateEnvironment;
  /** Reads all of standard input, or returns null if it is a terminal. */
  readInput(): ByteString | null;
  /** Returns the content of a file, or null if it cannot be read. */
  readFile(path: ByteString): ByteString | null;
  print(text: ByteString): void;
  printError(text: ByteString): void;
  /**
   * Opens a connection. On failure, it resolves with the system's error text, such as "Connection refused".
   */
  connect(
    address: Pick<CliArguments, 'host' | 'port' | 'socket'>,
    onData: (bytes: ByteString) => void,
    onClose: () => void,
  ): Promise<CliConnection | string>;
}

interface Reply {
  readonly type: string;
  readonly text: ByteString | null;
  readonly items?: readonly Reply[];
}

/** Sends a command and resolves with its reply, or with null if the server has closed the connection. */
type Send = (command: readonly ByteString[]) => Promise<Reply | null>;

export const UNKNOWN_HOST = 'Name or service not known';

/** Matches the commands whose replies redis-cli prints unformatted, even on a terminal. */
const REDIRECT = /^(MOVED|ASK) (\d+) (.*):(\d+)$/;
const keepsDatabase = since({ redis: '8.0', valkey: '7.2' });

/** Thrown when the connection fails. If commands come from standard input, the next command reconnects. */
export class Disconnected extends CliRefusal {}

export interface OpenCliConnection {
  readonly connection: CliConnection;
  readonly send: Send;
  /** The next reply. */
  read(): ReturnType<Send>;
}

/** The connection state of redis-cli. After losing its connection, it reconnects for the next command. */
export class CliSession {
  readonly #given: CliArguments;
  readonly #around: CliEnvironment;
  #opened: OpenCliConnection | null = null;

  constructor(given: CliArguments, environment: CliEnvironment) {
    this.#given = { ...given };
    this.#around = environment;
  }

  async connect(): Promise<OpenCliConnection> {
    if (this.#opened !== null) return this.#opened;
    this.#opened = await openCliConnection(this.#given, this.#around);
    await logIn(this.#opened.send, this.#given, this.#around);
    return this.#opened;
  }

  async run(command: readonly ByteString[], count: number): Promise<void> {
    const name = command[0]?.toLowerCase();
    for (let done = 0; done < count; done++) {
      const reply = await this.#send(command);
      if (reply === null) {
        this.close();
        if (name === 'shutdown') return;
        throw new Disconnected('Error: Server closed the connection');
      }
      if (name === 'select' && reply.text === 'OK')
        this.#given.database = keepsDatabase(this.#around.version) ? Number(command[1]) : 0;
      printReply(command, reply, this.#given, this.#around);
    }
  }

  async #send(command: readonly ByteString[]): ReturnType<Send> {
    const given = this.#given;
    const reply = await (await this.connect()).send(command);
    const [, kind, slot, host, port] = (reply?.type === '-' && REDIRECT.exec(String(reply.text))) || [];
    if (kind === undefined || !given.followsRedirects) return reply;
    this.close();
    Object.assign(given, { host: host || given.host, port: Number(port), socket: null });
    if (given.command.length === 0)
      this.#around.print(`-> Redirected to slot [${slot}] located at ${given.host}:${port}\n`);
    if (kind === 'ASK') await (await this.connect()).send(['ASKING']);
    return await this.#send(command);
  }

  close(): void {
    this.#opened?.connection.close();
    this.#opened = null;
  }
}

/**
 * Returns the system's error text for an invalid host or port, or null. Node.js itself would treat an empty
 * host as localhost.
 */
function problemOf({ host, port, socket }: CliArguments): string | null {
  if (socket !== null) return null;
  if (port < 0) return 'Servname not supported for ai_socktype';
  if (host === '') return UNKNOWN_HOST;
  return port === 0 || port > 65_535 ? 'Connection refused' : null;
}

/** Connects without logging in. @throws Disconnected */
export async function openCliConnection(
  given: CliArguments,
  environment: CliEnvironment,
): Promise<OpenCliConnection> {
  const replies = new Readable({ objectMode: true, read: () => undefined });
  const decoder = new ReplyDecoder<Reply>((_, reply) => void replies.push(reply), {
    scalar: (type, text) => ({ type, text }),
    aggregate: (type, items) => ({ type, text: null, items }),
  });
  let isClosed = false;
  const onClose = (): void => {
    isClosed = true;
    replies.push(null);
  };
  const onData = (bytes: ByteString): void => {
    if (!isClosed) decoder.push(bytes);
    if (decoder.error !== null) onClose();
  };
  const connection = problemOf(given) ?? (await environment.connect(given, onData, onClose));
  if (typeof connection === 'string') {
    const place = given.socket ?? `${given.host}:${given.port}`;
    throw new Disconnected(
      `Could not connect to ${termsFor(environment.version).title} at ${place}: ${connection}`,
    );
  }
  const unread = replies[Symbol.asyncIterator]();
  const read = async (): ReturnType<Send> => (await unread.next()).value ?? null;
  const send: Send = (command) => {
    if (!isClosed) connection.write(encodeRequest(command));
    return read();
  };
  return { connection, send, read };
}

/** The AUTH command for the given login, or null without a password. */
export function authCommandOf(given: CliArguments, environment: CliEnvironment): ByteString[] | null {
  const password = given.password ?? environment.password;
  return password === undefined ? null : ['AUTH', ...(given.user === null ? [] : [given.user]), password];
}

/** Sends AUTH and SELECT. Like the real redis-cli, it prints a failure and continues. */
async function logIn(send: Send, given: CliArguments, environment: CliEnvironment): Promise<void> {
  const { database } = given;
  const auth = authCommandOf(given, environment);
  const attempt = async (label: string, command: ByteString[]): Promise<boolean> => {
    const reply = await send(command);
    if (reply?.type === '-') environment.printError(`${label} failed: ${reply.text}\n`);
    return reply?.type !== '-';
  };
  const isIn = auth === null || (await attempt('AUTH', auth));
  if (isIn && database !== 0) await attempt(`SELECT ${database}`, ['SELECT', String(database)]);
}

export function printReply(
  command: readonly ByteString[],
  reply: Reply,
  { isRaw, failsOnError }: CliArguments,
  { print, isTty }: CliEnvironment,
): void {
  if (reply.type === '-' && failsOnError) throw new CliRefusal(String(reply.text));
  if (printsPlainText(command)) print(raw(reply));
  else print((isRaw ?? !isTty) ? `${raw(reply)}\n` : formatted(reply, ''));
}

function raw({ type, text, items }: Reply): ByteString {
  return items?.map(raw).join('\n') ?? `${text ?? ''}${type === '-' ? '\n' : ''}`;
}

function formatted({ type, text, items }: Reply, indent: string): ByteString {
  if (items === undefined) {
    const label = type === '-' ? '(error) ' : type === ':' ? '(integer) ' : '';
    return `${text === null ? '(nil)' : type === '$' ? quoteArgument(text) : label + text}\n`;
  }
  const width = String(items.length).length;
  const lines = items.map(
    (item, index) =>
      `${index === 0 ? '' : indent}${String(index + 1).padStart(width)}) ${formatted(item, indent + ' '.repeat(width + 2))}`,
  );
  return lines.join('') || '(empty array)\n';
}
