/**
 * The connection on which this package sends its own commands, such as polls, to a real server. It logs in,
 * and reconnects after it was closed, for example by CLIENT KILL.
 */
import RedisParser from 'redis-parser';
import { RedisTestClusterError } from '../../../base/error.js';
import { keepProcessAliveUntil } from '../../../runtime/natives.js';
import { type ByteString, bytesToByteString } from '../../../server/resp/byte-string.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';
import type { ServerEndpoint } from './server-endpoint.js';
import { ServerLink } from './server-link.js';

export type ServerReply = ByteString | number | null | Error | ServerReply[];

export class CommandConnection {
  /** The server's reply if the last login failed. */
  loginError: Error | null = null;
  /** The last connection ended before the server sent anything. */
  isUnreachable = false;
  readonly #endpoint: ServerEndpoint;
  readonly #login: readonly ByteString[];
  readonly #waiting: { resolve(reply: ServerReply): void; reject(error: Error): void }[] = [];
  #link: ServerLink | null = null;
  #isClosed = false;

  /** @param login the arguments of AUTH; empty for none. */
  constructor(endpoint: ServerEndpoint, login: readonly ByteString[] = []) {
    this.#endpoint = endpoint;
    this.#login = login;
  }

  get localAddress(): string | undefined {
    return this.#link?.localAddress;
  }

  /** Sends a command. An error reply is returned as a value. Rejects if the connection fails. */
  run(...argv: readonly ByteString[]): Promise<ServerReply> {
    if (this.#isClosed) return Promise.reject(new Error('the node was stopped'));
    const link = this.#link ?? this.#connect();
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      link.send(encodeRequest(argv));
    });
  }

  /** Sends a pipeline. @throws RedisTestClusterError COMMAND_FAILED with the first error. */
  async runAll(commands: readonly (readonly ByteString[])[], database = 0): Promise<ServerReply[]> {
    if (database !== 0)
      return (await this.runAll([['SELECT', String(database)], ...commands, ['SELECT', '0']])).slice(1, -1);
    const replies = await keepProcessAliveUntil(
      Promise.all(commands.map((argv) => this.run(...argv).catch((error: Error) => error))),
    );
    for (const [index, reply] of replies.entries())
      if (reply instanceof Error)
        throw new RedisTestClusterError('COMMAND_FAILED', `${commands[index]?.[0]} failed: ${reply.message}`);
    return replies;
  }

  async keyNames(database = 0): Promise<ByteString[]> {
    const names = new Set<ByteString>();
    for (let cursor = '0'; ; ) {
      const [page] = await this.runAll([['SCAN', cursor, 'COUNT', '10000']], database);
      const [next, found] = page as [ByteString, ByteString[]];
      for (const name of found) names.add(name);
      if (next === '0') return [...names];
      cursor = next;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#disconnect('the node was stopped');
  }

  #connect(): ServerLink {
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: (reply: unknown) => this.#waiting.shift()?.resolve(withByteStrings(reply)),
      returnError: (error: Error) => this.#waiting.shift()?.resolve(new Error(error.message)),
      returnFatalError: () => this.#disconnect('the reply is not in the Redis protocol'),
    });
    let hasReplied = false;
    const link: ServerLink = new ServerLink(this.#endpoint, {
      onData: (bytes) => {
        hasReplied = true;
        this.isUnreachable = false;
        parser.execute(bytes);
      },
      onClosed: () => {
        if (this.#link !== link) return;
        this.isUnreachable = !hasReplied;
        this.#disconnect(link.problem ?? 'the server closed the connection');
      },
    });
    this.#link = link;
    if (this.#login.length > 0)
      this.run('AUTH', ...this.#login).then(
        (reply) => {
          this.loginError = reply instanceof Error ? reply : null;
        },
        () => undefined,
      );
    return link;
  }

  #disconnect(reason: string): void {
    this.#link?.close();
    this.#link = null;
    for (const { reject } of this.#waiting.splice(0)) reject(new Error(reason));
  }
}

function withByteStrings(reply: unknown): ServerReply {
  if (Array.isArray(reply)) return reply.map(withByteStrings);
  return ArrayBuffer.isView(reply) ? bytesToByteString(reply) : (reply as ServerReply);
}

/** A field of INFO or CLUSTER INFO; empty if it is missing. */
export function infoField(info: ServerReply | undefined, name: string): string {
  return new RegExp(`^${name}:(.*?)\\r?$`, 'm').exec(String(info))?.[1] ?? '';
}

/** A map, which RESP2 sends as a flat array. Empty for any other reply. */
export function mapOfReply(reply: ServerReply | undefined): Map<string, string> {
  const map = new Map<string, string>();
  if (Array.isArray(reply))
    for (let index = 0; index < reply.length; index += 2)
      map.set(String(reply[index]), String(reply[index + 1]));
  return map;
}

/** All strings of a reply, at any depth. */
export function stringsOfReply(reply: ServerReply | undefined): ByteString[] {
  if (Array.isArray(reply)) return reply.flatMap(stringsOfReply);
  return typeof reply === 'string' ? [reply] : [];
}
