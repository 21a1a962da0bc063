/** Commands that the test kit sends to a real server for itself; replies in RESP2, bulk strings byte for byte. */
import RedisParser from 'redis-parser';
import { type RealTimer, startRealTimer } from '../../io/natives.js';
import type { ByteString } from '../../resp/byte-string.js';
import { encodeRequest } from '../../resp/request-encoder.js';
import type { Place } from './place.js';
import { ServerLink } from './server-link.js';

export type ServerReply = ByteString | number | null | Error | ServerReply[];

export class ServerCommands {
  readonly #link: ServerLink;
  readonly #waiting: { resolve(reply: ServerReply): void; reject(error: Error): void }[] = [];
  #isOpen = true;
  #reason = '';
  readonly #patience: RealTimer | null = null;

  /** @param patienceMs of real time, after which it counts as closed when it has not answered at all; default: for ever. */
  constructor(place: Place, patienceMs = 0) {
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: (reply: unknown) => this.#waiting.shift()?.resolve(textOf(reply)),
      returnError: (error: Error) => this.#waiting.shift()?.resolve(error),
      returnFatalError: () => this.close(),
    });
    this.#link = new ServerLink(place, {
      onData: (bytes) => {
        this.#patience?.cancel();
        parser.execute(bytes);
      },
      onClosed: () => this.#end(),
    });
    if (patienceMs > 0) this.#patience = startRealTimer(patienceMs, () => this.close('it does not answer'));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** An error reply is a value; rejects when the connection ends instead. */
  run(...argv: readonly ByteString[]): Promise<ServerReply> {
    if (!this.#isOpen) return Promise.reject(new Error(this.#reason));
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#link.send(encodeRequest(argv));
    });
  }

  /** @param reason what those are told who wait for an answer. */
  close(reason?: string): void {
    this.#link.close();
    this.#end(reason);
  }

  #end(reason = this.#link.problem ?? 'the server closed the connection'): void {
    this.#patience?.cancel();
    if (this.#isOpen) this.#reason = reason;
    this.#isOpen = false;
    for (const { reject } of this.#waiting.splice(0)) reject(new Error(this.#reason));
  }
}

function textOf(reply: unknown): ServerReply {
  if (Array.isArray(reply)) return reply.map(textOf);
  return reply instanceof Uint8Array ? Buffer.from(reply).toString('latin1') : (reply as ServerReply);
}
