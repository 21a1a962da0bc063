/** A pipelining RESP2 connection over any stream, so that built-in nodes and real servers are queried by the same code. */
import type { Duplex } from 'node:stream';
import RedisParser from 'redis-parser';

/** An error reply is a string that starts with `-`. */
export type Reply = string | number | null | Reply[];

export class Connection {
  readonly #stream: Duplex;
  readonly #waiting: ((reply: Reply) => void)[] = [];
  #isClosed = false;

  constructor(stream: Duplex) {
    this.#stream = stream;
    const parser = new RedisParser({
      returnReply: (reply: Reply) => this.#waiting.shift()?.(plain(reply)),
      returnError: (error: Error) => this.#waiting.shift()?.(plain(error)),
    });
    stream.on('data', (chunk: Buffer) => parser.execute(chunk));
    // An error needs no handling here, because 'close' follows it.
    stream.on('error', () => undefined);
    stream.on('close', () => {
      this.#isClosed = true;
      for (const resolve of this.#waiting.splice(0)) resolve(CLOSED);
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Sends commands, whose arguments are separated by spaces, in one write. `""` is an empty argument. */
  pipeline(commands: readonly string[]): Promise<Reply[]> {
    if (this.#isClosed) return Promise.resolve(commands.map(() => CLOSED));
    const replies = commands.map(() => new Promise<Reply>((resolve) => this.#waiting.push(resolve)));
    this.#stream.write(commands.map((command) => `${command}\r\n`).join(''));
    return Promise.all(replies);
  }

  async send(command: string): Promise<Reply> {
    return (await this.pipeline([command]))[0] ?? null;
  }

  close(): void {
    this.#stream.destroy();
  }
}

const CLOSED = '-connection closed';

function plain(reply: Reply | Error): Reply {
  if (reply instanceof Error) return `-${reply.message}`;
  return Array.isArray(reply) ? reply.map(plain) : reply;
}
