/** A client's connection to a Sentinel, without a socket. */
import type { Duplex } from 'node:stream';
import { bytesToByteString, fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import { decodeReplyItem, ReplyDecoder, type ReplyItem } from '../../../server/resp/reply-decoder.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';

export type SentinelReply = string | null | SentinelReply[];

/**
 * The options of a connection. Timeouts are in milliseconds, on the client's timers; 0 or undefined means
 * none.
 */
interface ClientOptions {
  readonly connectTimeout: number | undefined;
  readonly commandTimeout: number | undefined;
  /** The AUTH command to send before the first command; null for none. */
  readonly login: readonly string[] | null;
}

export class SentinelClient {
  /** Gets the Pub/Sub messages. */
  onMessage: (message: SentinelReply) => void = () => undefined;
  onClose: () => void = () => undefined;
  readonly #stream: Duplex;
  readonly #options: ClientOptions;
  readonly #waiting: { resolve(reply: SentinelReply): void; reject(error: Error): void }[] = [];
  #login: Promise<unknown> | undefined;

  constructor(stream: Duplex, options: ClientOptions) {
    const decoder = new ReplyDecoder((frame) => {
      const item = decodeReplyItem(frame);
      const caller = this.#waiting.shift();
      if (caller === undefined) this.onMessage(replyOf(item));
      else if (item.type === '-') caller.reject(new Error(String(replyOf(item))));
      else caller.resolve(replyOf(item));
    });
    const { connectTimeout } = options;
    const timer = connectTimeout ? setTimeout(() => this.close(), connectTimeout) : undefined;
    this.#options = options;
    this.#stream = stream
      .once('connect', () => clearTimeout(timer))
      .on('data', (chunk: Buffer) => decoder.push(bytesToByteString(chunk)))
      .on('error', () => this.close())
      .on('close', () => {
        clearTimeout(timer);
        this.close();
        this.onClose();
      });
  }

  /** Sends a command. Rejects with an error reply, after the command timeout, or when the connection ends. */
  run(...args: readonly string[]): Promise<SentinelReply> {
    const { login, commandTimeout } = this.#options;
    if (login !== null) this.#login ??= this.#send(login);
    const reply = this.#login?.then(() => this.#send(args)) ?? this.#send(args);
    if (!commandTimeout) return reply;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error('Command timed out')), commandTimeout);
      reply.finally(() => clearTimeout(timer)).then(resolve, reject);
    });
  }

  /** Closes the connection. As in ioredis, pending commands are rejected without the cause. */
  close(): void {
    this.#stream.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(new Error('Connection is closed.'));
  }

  #send(args: readonly string[]): Promise<SentinelReply> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      if (this.#stream.writable) this.#stream.write(encodeRequest(args.map(toByteString)), 'latin1');
      else this.close();
    });
  }
}

function replyOf({ items, text }: ReplyItem): SentinelReply {
  return items?.map(replyOf) ?? (text === null ? null : fromByteString(text));
}
