/** Sends the requests of a drill as one browser does: it keeps cookies. */

import { type IncomingMessage, request as send } from 'node:http';
import type { Socket } from 'node:net';
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import type { SecretValues } from '../base/secrets.js';
import { decodeText } from '../base/text.js';
import type { Kit } from '../kit/components/kit.js';
import { clockOwners } from '../kit/components/time/time-control.js';
import { formsOfToken } from './request-secrets.js';

/** How much of a response is kept, for its fields and for the message of a failed call. */
const KEPT_BYTES = 2 ** 23;

export interface SentRequest {
  readonly method: string;
  readonly url: string;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  /** Whether it gets only the user's own cookies, and none from earlier responses. */
  readonly isNewVisitor: boolean;
}

export class HttpClient implements Disposable {
  readonly #kit: Kit;
  readonly #secrets: SecretValues;
  readonly #cookies = new Map<string, string>();
  readonly #givenCookies = new Map<string, string>();
  readonly #sockets = new Set<Socket>();

  /** @param secrets gets the cookies. */
  constructor(kit: Kit, secrets: SecretValues) {
    this.#kit = kit;
    this.#secrets = secrets;
  }

  /** Resolves when the headers of the response have come. */
  async send({ method, url, headers: given, body, isNewVisitor }: SentRequest): Promise<IncomingMessage> {
    const kept = isNewVisitor ? this.#givenCookies : this.#cookies;
    const cookies = [...[...kept].map((pair) => pair.join('=')), given['cookie'] ?? []].flat();
    const headers = {
      accept: '*/*',
      'user-agent': 'redis-test-cluster',
      ...given,
      ...(cookies.length > 0 && { cookie: cookies.join('; ') }),
      ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Each request has a new connection, so it meets neither a keep-alive timeout nor always the same process.
      send(url, { method, headers, agent: false }, resolve)
        .on('socket', (socket) => {
          this.#sockets.add(socket);
          socket.once('close', () => this.#sockets.delete(socket));
          clockOwners.get(this.#kit.clockController)?.followClient?.(socket);
        })
        .on('error', reject)
        .end(body);
    });
    for (const line of response.headers['set-cookie'] ?? []) this.#setCookie(this.#cookies, line);
    return response;
  }

  /** Adds a cookie of the user's own. */
  addCookie(pair: string): void {
    for (const cookies of [this.#cookies, this.#givenCookies]) this.#setCookie(cookies, pair);
  }

  #setCookie(cookies: Map<string, string>, line: string): void {
    const [, name, value = ''] = /^\s*([^=;]+)=([^;]*)/.exec(line) ?? [];
    if (name === undefined) return;
    if (value === '' || /;\s*max-age=(?:0|-)/i.test(line)) return void cookies.delete(name);
    cookies.set(name, value);
    for (const one of formsOfToken(value)) this.#secrets.add(one);
  }

  /** Ends the requests that still wait for a response. */
  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** Reads a response to its end, and returns the beginning of its text. */
export async function readBody(response: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of response) {
    if (size < KEPT_BYTES) parts.push(part);
    size += part.length;
  }
  // Headers that are copied from a browser ask for a compressed body.
  const encoding = response.headers['content-encoding'];
  const bytes = Buffer.concat(parts);
  if (encoding === undefined) return decodeText(bytes);
  try {
    const decompress = encoding === 'br' ? brotliDecompressSync : unzipSync;
    return decodeText(decompress(bytes, { maxOutputLength: KEPT_BYTES }));
  } catch {
    return '';
  }
}
