/**
 * The transport through which other processes control a cluster. It sends one JSON message per line over a
 * local socket.
 */

import { connect, type Socket } from 'node:net';
import { StringDecoder } from 'node:string_decoder';
import { RedisTestClusterError } from '../../base/error.js';
import { nextLoopTurn } from '../../runtime/natives.js';

/** The maximum length of a message, in characters. */
export const MAX_LINE_LENGTH = 256 * 1024 * 1024;

/** The error for a call whose message send() has refused. */
export function tooLargeToSend(method: string, what: 'the request' | 'the result'): RedisTestClusterError {
  return new RedisTestClusterError(
    'UNSUPPORTED',
    `${method}(): ${what} is too large for a shared cluster, whose limit is ${MAX_LINE_LENGTH / 2 ** 20} MiB of JSON; make this call in the process that started the nodes`,
  );
}

export class JsonLinesConnection {
  readonly #socket: Socket;
  #onMessage: (message: unknown) => void = () => undefined;
  #rest: string[] = [];
  #restLength = 0;
  readonly #decoder = new StringDecoder('utf8');
  /** The connection is closed if an unfinished line has more characters than this. */
  longestLine = MAX_LINE_LENGTH;
  /** Parses a line. If it throws, the connection is closed. */
  parse: (line: string) => unknown = JSON.parse;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk) => this.#read(chunk));
    // Errors can be ignored, because a 'close' event follows.
    socket.on('error', () => undefined);
  }

  /** @param onClosed called once, when the connection has closed. */
  listen(onMessage: (message: unknown) => void, onClosed: () => void): void {
    this.#onMessage = onMessage;
    this.#socket.once('close', onClosed);
  }

  /**
   * When the other end closes, this end stays open until `finish` has settled. The other end can thus wait
   * for `finish`.
   */
  closeAfter(finish: () => Promise<void>): void {
    const close = (): void => this.close();
    this.#socket.allowHalfOpen = true;
    this.#socket.once('end', () => void finish().then(close, close));
  }

  /** @returns false, and sends nothing, if the message is longer than the other end accepts. */
  send(message: object): boolean {
    let line: string;
    try {
      line = `${JSON.stringify(message)}\n`;
    } catch (error) {
      if (error instanceof RangeError) return false;
      throw error;
    }
    if (line.length > MAX_LINE_LENGTH) return false;
    if (this.#socket.writable) this.#socket.write(line);
    return true;
  }

  /** Closes after flushing. */
  close(): void {
    this.#socket.end();
  }

  /** Sends a last message and disconnects. Further input is ignored. */
  refuse(message: object): void {
    this.#onMessage = () => undefined;
    this.send(message);
    this.#socket.destroySoon();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Sets whether the connection keeps the process alive. */
  keepAlive(yes: boolean): void {
    if (yes) this.#socket.ref();
    else this.#socket.unref();
  }

  #read(chunk: Buffer): void {
    const lines = this.#decoder.write(chunk).split('\n');
    for (const [index, text] of lines.entries()) {
      this.#rest.push(text);
      this.#restLength += text.length;
      if (index < lines.length - 1) this.#endLine();
    }
    if (this.#restLength > this.longestLine) this.destroy();
  }

  #endLine(): void {
    const line = this.#rest.join('');
    this.#rest = [];
    this.#restLength = 0;
    if (line.trim() === '' || this.#socket.destroyed) return;
    let message: unknown;
    try {
      message = this.parse(line);
    } catch {
      // The peer does not send JSON (a browser, say), so it gets no answer. Earlier lines of this chunk are still answered.
      this.#onMessage = () => undefined;
      void nextLoopTurn().then(() => this.destroy());
      return;
    }
    this.#onMessage(message);
  }
}

/** @throws the system's error if the connection fails. */
export function connectJsonLines(host: string, port: number): Promise<JsonLinesConnection> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      resolve(new JsonLinesConnection(socket));
    });
  });
}
