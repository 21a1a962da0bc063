/**
 * An HTTP server on the loopback interface. It refuses requests without its token, with another host name (DNS rebinding), or
 * from a page of another origin.
 */

import { timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { secretToken } from '../../runtime/secret-token.js';
import { onListening } from './listening.js';

export interface LocalRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingMessage['headers'];
  /** @param limit in bytes. @throws BodyTooLarge */
  body(limit: number): Promise<Buffer>;
}

export type RequestHandler = (request: LocalRequest, response: ServerResponse) => Promise<void>;

export class BodyTooLarge extends Error {
  /** The exceeded limit, in bytes. */
  readonly limit: number;

  constructor(limit: number) {
    super(`the body is longer than ${limit} bytes`);
    this.limit = limit;
  }
}

const HOST = '127.0.0.1';
const TOKEN_BYTES = 24;
const WRONG_TOKEN_PAGE =
  'The token in this address is missing or wrong. Each start has a new one, so open the whole address that was printed last.\n';

/** The web UI is self-contained, so nothing is shared with other origins. */
const HEADERS = {
  'Cache-Control': 'no-store',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
};

export class LocalHttpServer {
  readonly #server: Server;
  readonly #token = secretToken(TOKEN_BYTES);
  readonly #answer: RequestHandler;

  private constructor(answer: RequestHandler) {
    this.#answer = answer;
    this.#server = createServer((request, response) => void this.#onRequest(request, response));
    this.#server.on('connection', (socket) => socket.unref());
    this.#server.unref();
  }

  /** @param port 0 for any free one. @throws the system's error. */
  static async listen(port: number, answer: RequestHandler): Promise<LocalHttpServer> {
    const server = new LocalHttpServer(answer);
    await onListening(server.#server, { host: HOST, port });
    return server;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** The server's URL, including the token. */
  get address(): string {
    return `http://${HOST}:${this.port}/?token=${this.#token}`;
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  async #onRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value);
    // The client may disconnect before the response is complete.
    response.on('error', () => undefined);
    const { pathname, searchParams } = urlOf(request);
    const refusal = this.#refusalOf(request, searchParams);
    if (refusal !== null) {
      if (refusal.status === 401) response.setHeader('WWW-Authenticate', 'Bearer');
      if (refusal.status === 401 && request.headers.accept?.startsWith('text/html') === true)
        response.writeHead(401, { 'Content-Type': 'text/plain; charset=utf-8' }).end(WRONG_TOKEN_PAGE);
      else sendJson(response, refusal.status, { error: { code: refusal.code, message: refusal.message } });
      request.resume();
      return;
    }
    searchParams.delete('token');
    try {
      await this.#answer(
        {
          method: request.method ?? 'GET',
          path: pathname,
          query: searchParams,
          headers: request.headers,
          body: (limit) => bodyOf(request, limit),
        },
        response,
      );
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      if (response.headersSent) response.destroy();
      else sendJson(response, 500, { error: { code: 'INTERNAL', message } });
    }
  }

  #refusalOf({ headers }: IncomingMessage, query: URLSearchParams): Refusal | null {
    const hosts = [`${HOST}:${this.port}`, `localhost:${this.port}`];
    if (!hosts.includes(headers.host ?? ''))
      return { status: 403, code: 'FORBIDDEN', message: `the Host of a request must be ${hosts[0]}` };
    const { origin } = headers;
    if (origin !== undefined && !hosts.some((host) => origin === `http://${host}`))
      return { status: 403, code: 'FORBIDDEN', message: 'cross-origin requests are not allowed' };
    const bearer = /^Bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
    if ([bearer, query.get('token')].some((token) => this.#isToken(token))) return null;
    return {
      status: 401,
      code: 'UNAUTHORIZED',
      message:
        'the token of the control address is needed: ?token=... or the header Authorization: Bearer ...',
    };
  }

  #isToken(given: string | null | undefined): boolean {
    const [own, other] = [Buffer.from(this.#token), Buffer.from(given ?? '')];
    return own.length === other.length && timingSafeEqual(own, other);
  }
}

interface Refusal {
  readonly status: 401 | 403;
  readonly code: string;
  readonly message: string;
}

export function sendJson(response: ServerResponse, status: number, value: unknown): void {
  response.writeHead(status, { 'Content-Type': 'application/json; charset=utf-8' });
  response.end(`${JSON.stringify(value)}\n`);
}

/** The path and query of a request; `/` if they are malformed. */
function urlOf(request: IncomingMessage): URL {
  try {
    return new URL(`http://${HOST}${request.url ?? '/'}`);
  } catch {
    return new URL(`http://${HOST}/?`);
  }
}

async function bodyOf(request: IncomingMessage, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > limit) throw new BodyTooLarge(limit);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
