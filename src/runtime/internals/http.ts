/** The undocumented parts of HTTP/1 and HTTP/2 in Node.js. */
import type { Server } from 'node:http';
import type { Http2Stream } from 'node:http2';
import net, { type Socket } from 'node:net';
import type { CallSites } from '../call-sites.js';
import { symbolPropertyOf } from './handles.js';
import { DetachedTimeout } from './timers.js';

/** By socket, the client sessions that socketOfHttp2Request() has seen. */
const sessions = new WeakMap<object, object>();

/** `kSocket` in lib/internal/http2/core.js, 20 to 26. @returns null for a stream of a server. */
export function socketOfHttp2Request(streamHandle: object): Socket | null {
  const { session } = (symbolPropertyOf(streamHandle, 'owner_symbol') ?? {}) as Partial<Http2Stream>;
  if (session === undefined || !('request' in session)) return null;
  const socket = (symbolPropertyOf(session, 'socket') as Socket | undefined) ?? null;
  if (socket !== null) sessions.set(socket, session);
  return socket;
}

/** The socket below a server's HTTP/1 request, HTTP/2 request or HTTP/2 stream. That of HTTP/2 is otherwise behind a proxy: `kSocket` as above. */
export function socketOfRequest(request: unknown): Socket | null {
  const { stream = request, socket } = Object(request) as { stream?: unknown; socket?: Socket };
  const { session } = Object(stream) as Partial<Http2Stream>;
  const found = session === undefined ? socket : (symbolPropertyOf(session, 'socket') as Socket | undefined);
  return found instanceof net.Socket ? found : null;
}

/** The `HTTPParser` of a connection. `incoming` is its latest request whose headers have arrived: lib/_http_common.js, 20 to 26. */
export interface HttpParser {
  readonly socket?: Socket;
  readonly incoming?: { readonly complete: boolean } | null;
}

/**
 * `active()` has those whose timeouts are running. A timer of the server calls `expired(headersTimeout, requestTimeout)`, and answers
 * 408 for each parser that it returns: `checkConnections()` in lib/_http_server.js, 20 to 24.
 */
export function parsersOf(server: object): Record<'all' | 'idle' | 'active', () => HttpParser[]> | undefined {
  return symbolPropertyOf(server, 'http.server.connections') as ReturnType<typeof parsersOf>;
}

/** Node.js 26 has the second name. */
const SERVER_FILE = /^node:(_http_server|internal\/http\/server)$/;

/** Whether this is that timer. @param sites the callers of setInterval(). */
export function isConnectionsCheckTimer(timer: object, sites: CallSites): boolean {
  const isNamed = Object(DetachedTimeout.callbackOf(timer)).name === 'bound checkConnections';
  return isNamed && sites.some((site) => SERVER_FILE.test(site.getFileName() ?? ''));
}

/**
 * Whether `headersTimeout` or `requestTimeout` of an HTTP server is running. They count real time from a connection or the first byte
 * of a request to its last byte: `kConnections` in lib/_http_server.js and `ConnectionsList` in src/node_http_parser.cc, 20 to 24.
 * @param longTimeoutMs a connection that has sent nothing counts only if a timeout is shorter than this.
 */
export function hasRunningRequestTimeout(server: object, longTimeoutMs: number): boolean {
  const { headersTimeout = 0, requestTimeout = 0 } = server as Partial<Server>;
  const limits = [headersTimeout, requestTimeout].filter((ms) => ms > 0);
  if (limits.length === 0) return false;
  const list = parsersOf(server);
  const idle = new Set(list?.idle());
  const isTimed = (parser: HttpParser): boolean =>
    !idle.has(parser) && (Math.min(...limits) < longTimeoutMs || (parser.socket?.bytesRead ?? 0) > 0);
  return list?.all().some(isTimed) === true;
}

/**
 * @param store calls `_storeHeader()`, which turns the headers of a response into the text `_header`, and adds the real date if
 *   `sendDate` is set: lib/_http_outgoing.js in 20 to 24, lib/internal/http/outgoing.js in 26.
 */
export function addDateHeader(response: object, date: string, store: () => void): void {
  const fields = response as { sendDate: boolean; _header: string };
  const { sendDate } = fields;
  fields.sendDate = false;
  try {
    store();
  } finally {
    fields.sendDate = sendDate;
  }
  if (sendDate && !/\r\ndate:/i.test(fields._header))
    fields._header = fields._header.replace(/\r\n(connection:|\r\n$)/i, `\r\nDate: ${date}$&`);
}

/**
 * Whether a client waits for a response on the socket, or for the rest of one. `_httpMessage` in lib/_http_client.js,
 * and `kState` in lib/internal/http2/core.js, 20 to 24.
 */
export function hasHttpRequest(socket: object): boolean {
  const request = Reflect.get(socket, '_httpMessage') as {
    readonly res?: { readonly complete: boolean } | null;
  } | null;
  if (request) return request.res?.complete !== true;
  const state = symbolPropertyOf(sessions.get(socket), 'state') as
    | { readonly streams?: Map<number, unknown> }
    | undefined;
  return (state?.streams?.size ?? 0) > 0;
}
