/** The stand-in for redis-cli, as a program and within a container. It prints what the real one prints. */
import { quoteArgument } from '../../../server/config/quote-argument.js';
import { type RedisVersion, releaseOf, wordsOf } from '../../../server/releases/releases.js';
import { since } from '../../../server/releases/since.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { ReplyDecoder } from '../../../server/resp/reply-decoder.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';
import { splitArguments } from '../../../server/resp/split-arguments.js';
import { type CliArguments, CliLack, CliRefusal, lacks, parseCliArguments } from './cli-arguments.js';

export interface CliConnection {
  write(bytes: ByteString): void;
  close(): void;
}

export interface CliSurroundings {
  readonly version: RedisVersion;
  /** That in REDISCLI_AUTH. */
  readonly password: ByteString | undefined;
  readonly isTty: boolean;
  /** Whether it throws a CliLack, which it would otherwise print. */
  readonly throwsLacks?: boolean;
  /** Null if it is a terminal. */
  readInput(): ByteString | null;
  print(text: ByteString): void;
  printError(text: ByteString): void;
  /** @returns the system's words if it fails. */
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

/** Null: the server has closed the connection. */
type Send = (command: readonly ByteString[]) => Promise<Reply | null>;

export const UNKNOWN_HOST = 'Name or service not known';

/** After these, the real one prints until it is interrupted, changes its protocol, or prints a text of its own. */
const NOT_ONE_REPLY = /^(monitor|[ps]?subscribe|p?sync|hello 3|help|\?)( |$)/i;
/** Their text is printed as it is, also on a terminal. */
const PLAIN_TEXT =
  /^(info|lolwut|client (list|info)|cluster (nodes|info)|memory doctor|latency doctor)( |$)/i;
/** The real one handles these itself when they are a line of its input. */
const OF_THE_PROMPT = /^(:.*|clear|connect|restart)$/i;
const keepsDatabase = since({ redis: '8.0', valkey: '7.2' });

/** The connection has failed. On standard input, the next line tries again. */
class Disconnected extends CliRefusal {}

/** @returns the exit code. */
export async function redisCli(args: readonly ByteString[], around: CliSurroundings): Promise<number> {
  let session: Session | undefined;
  try {
    const given = parseCliArguments(args, around.version);
    if (given.showsVersion) {
      around.print(`${wordsOf(around.version).name}-cli ${releaseOf(around.version).number}\n`);
      return 0;
    }
    const lines = given.command.length > 0 ? null : linesOf(around);
    assertSupported(given.command);
    if (given.password !== null && given.warnsOfPassword)
      around.printError(
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n",
      );
    session = new Session(lines === null ? given : { ...given, failsOnError: false }, around);
    await (lines === null ? session.run(given.command, 1) : runLines(lines, session, around));
    return 0;
  } catch (error) {
    if (!(error instanceof CliRefusal) || (around.throwsLacks && error instanceof CliLack)) throw error;
    around.printError(`${error.message}\n`);
    return 1;
  } finally {
    session?.close();
  }
}

/** A command, or what is printed in its place. */
type Line = { readonly command: readonly ByteString[]; readonly count: number } | ByteString;

/** Those of standard input, up to `quit` or `exit` (repl() in redis-cli.c). */
function linesOf(around: CliSurroundings): Line[] {
  const input = around.readInput();
  if (input === null) throw lacks('an interactive mode');
  const lines: Line[] = [];
  for (const words of input.split('\n').map((line) => splitArguments(line))) {
    if (words?.length === 0) continue;
    const [first = '', ...rest] = words ?? [];
    if (/^(quit|exit)$/i.test(first)) break;
    if (OF_THE_PROMPT.test(first)) throw lacks(`the command ${first} of the interactive mode`);
    const hasCount = rest.length > 0 && /^([+-]?\d+)?$/.test(first);
    const [command, count] = hasCount ? [rest, Number(first)] : [[first, ...rest], 1];
    assertSupported(command);
    if (words === null) lines.push('Invalid argument(s)\n');
    else if (count > 0 && count < 2 ** 63) lines.push({ command, count });
    else lines.push(`Invalid ${wordsOf(around.version).name}-cli repeat command option value.\n`);
  }
  return lines;
}

function assertSupported(command: readonly ByteString[]): void {
  const [, name] = NOT_ONE_REPLY.exec(command.slice(0, 2).join(' ')) ?? [];
  if (name !== undefined) throw lacks(name.toUpperCase());
}

/** No failure ends it, or changes the exit code. */
async function runLines(lines: readonly Line[], session: Session, around: CliSurroundings): Promise<void> {
  const report = (error: unknown): void => {
    if (!(error instanceof Disconnected)) throw error;
    around.printError(`${error.message}\n`);
  };
  await session.connect().catch(report);
  for (const line of lines)
    if (typeof line === 'string') around.print(line);
    else await session.run(line.command, line.count).catch(report);
}

interface Opened {
  readonly connection: CliConnection;
  readonly send: Send;
}

/** It connects again for the next command after it has lost its connection. */
class Session {
  readonly #given: CliArguments;
  readonly #around: CliSurroundings;
  #opened: Opened | null = null;

  constructor(given: CliArguments, around: CliSurroundings) {
    this.#given = { ...given };
    this.#around = around;
  }

  async connect(): Promise<Opened> {
    if (this.#opened !== null) return this.#opened;
    this.#opened = await open(this.#given, this.#around);
    await logIn(this.#opened.send, this.#given, this.#around);
    return this.#opened;
  }

  async run(command: readonly ByteString[], count: number): Promise<void> {
    const { send } = await this.connect();
    const name = command[0]?.toLowerCase();
    for (let done = 0; done < count; done++) {
      const reply = await send(command);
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

  close(): void {
    this.#opened?.connection.close();
    this.#opened = null;
  }
}

/** The system's words for an address that cannot be tried at all. Node.js would take an empty host for localhost. */
function problemOf({ host, port, socket }: CliArguments): string | null {
  if (socket !== null) return null;
  if (port < 0) return 'Servname not supported for ai_socktype';
  if (host === '') return UNKNOWN_HOST;
  return port === 0 || port > 65_535 ? 'Connection refused' : null;
}

async function open(given: CliArguments, around: CliSurroundings): Promise<Opened> {
  let answer: (reply: Reply | null) => void = () => undefined;
  let isClosed = false;
  const decoder = new ReplyDecoder<Reply>((_, reply) => answer(reply), {
    scalar: (type, text) => ({ type, text }),
    aggregate: (type, items) => ({ type, text: null, items }),
  });
  const onClose = (): void => {
    isClosed = true;
    answer(null);
  };
  const onData = (bytes: ByteString): void => {
    decoder.push(bytes);
    if (decoder.error !== null) onClose();
  };
  const connection = problemOf(given) ?? (await around.connect(given, onData, onClose));
  if (typeof connection === 'string') {
    const place = given.socket ?? `${given.host}:${given.port}`;
    throw new Disconnected(
      `Could not connect to ${wordsOf(around.version).title} at ${place}: ${connection}`,
    );
  }
  const send: Send = (command) =>
    new Promise((resolve) => {
      answer = resolve;
      if (isClosed) resolve(null);
      else connection.write(encodeRequest(command));
    });
  return { connection, send };
}

/** As the real one, it goes on after a failure. */
async function logIn(send: Send, given: CliArguments, around: CliSurroundings): Promise<void> {
  const { user, database } = given;
  const password = given.password ?? around.password;
  const attempt = async (label: string, command: ByteString[]): Promise<boolean> => {
    const reply = await send(command);
    if (reply?.type === '-') around.printError(`${label} failed: ${reply.text}\n`);
    return reply?.type !== '-';
  };
  const isIn =
    password === undefined || (await attempt('AUTH', ['AUTH', ...(user === null ? [] : [user]), password]));
  if (isIn && database !== 0) await attempt(`SELECT ${database}`, ['SELECT', String(database)]);
}

function printReply(
  command: readonly ByteString[],
  reply: Reply,
  { isRaw, failsOnError }: CliArguments,
  { print, isTty }: CliSurroundings,
): void {
  if (reply.type === '-' && failsOnError) throw new CliRefusal(String(reply.text));
  if (PLAIN_TEXT.test(command.slice(0, 2).join(' '))) print(raw(reply));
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
