/** The control address of a cluster: its HTTP API, and the page that shows it. */

import type { ServerResponse } from 'node:http';
import { checkOptions, invalid } from '../../base/arguments.js';
import { type ErrorCode, RedisTestClusterError } from '../../base/error.js';
import { BodyTooLarge, LocalHttpServer, type LocalRequest, sendJson } from '../../io/local-http-server.js';
import { packageFile, packageVersion } from '../../io/package-files.js';
import type { Control, ControlOptions } from '../../protocol/types/control.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import type { Takes } from '../rpc/schemas.js';
import { ApiSession } from './api-session.js';
import { openApi } from './open-api.js';
import { textValue } from './text-value.js';
import { VERBS } from './verbs.js';

/** What is wrong with the call, not with the cluster. */
const MISUSE: ReadonlySet<ErrorCode> = new Set(['INVALID_ARGUMENT', 'INVALID_SLOT', 'NO_SUCH_NODE']);
/** A client that does not read what happens is let go. */
const MOST_UNREAD_BYTES = 32 * 1024 * 1024;

/** See Cluster.openControl(). */
export async function openControl(cluster: Cluster, options: ControlOptions = {}): Promise<Control> {
  cluster.parts.running.assertRunning();
  checkOptions('openControl()', options, ['port']);
  const { port = 0 } = options;
  if (!(Number.isInteger(port) && port >= 0 && port <= 65_535))
    invalid('openControl()', `port must be an integer from 0 to 65535, got ${String(port)}`);
  const session = new ApiSession(cluster);
  let server: LocalHttpServer;
  try {
    server = await LocalHttpServer.listen(port, (request, response) =>
      answer(cluster, session, request, response),
    );
  } catch (error) {
    await session.close();
    throw portError(port, error);
  }
  const close = async (): Promise<void> => {
    await server.close();
    await session.close().catch(() => undefined);
  };
  cluster.parts.life.onStop(close);
  return { address: server.address, close, [Symbol.asyncDispose]: close };
}

function portError(port: number, cause: unknown): RedisTestClusterError {
  const message = `openControl(): cannot listen on 127.0.0.1:${port}: ${(cause as Error).message}`;
  return new RedisTestClusterError('PORT_IN_USE', message, { cause });
}

async function answer(
  cluster: Cluster,
  session: ApiSession,
  request: LocalRequest,
  response: ServerResponse,
): Promise<void> {
  const { path, method } = request;
  if (method !== 'GET' && method !== 'POST') return refuse(response, 405, 'there are GET and POST');
  if (path === '/') return sendPage(response);
  if (path === '/openapi.json' || path === '/v1/openapi.json')
    return sendJson(response, 200, openApi(packageVersion()));
  const verb = /^\/v1\/([A-Za-z]+)$/.exec(path)?.[1] ?? '';
  if (verb === 'events' && method === 'GET') return sendEvents(session, request, response);
  if (verb === 'stop' && method === 'POST') {
    // The answer leaves before its server ends.
    response.once('close', () => void cluster.stop());
    return sendJson(response, 200, null);
  }
  const methods = VERBS.get(verb);
  if (methods === undefined)
    return refuse(response, 404, `there is no ${path}; /openapi.json lists what there is`);
  if (method === 'GET' && !methods.every((one) => one.method.isSafe))
    return refuse(response, 405, `${verb} changes the cluster: it wants POST`);
  try {
    const params = method === 'GET' ? fromQuery(verb, request.query) : fromBody(verb, await request.body());
    const result = await session.call(verb, params);
    if (typeof result === 'string' && request.headers.accept?.startsWith('text/plain') === true) {
      response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8' });
      response.end(`${result}\n`);
    } else sendJson(response, 200, result);
  } catch (error) {
    if (error instanceof BodyTooLarge) return refuse(response, 413, 'the body is longer than 64 MiB');
    if (!(error instanceof RedisTestClusterError)) throw error;
    const { code, message } = error;
    const status = code === 'INTERNAL' ? 500 : MISUSE.has(code) ? 400 : 409;
    sendJson(response, status, { error: { code, message } });
  }
}

function refuse(response: ServerResponse, status: number, message: string): void {
  sendJson(response, status, { error: { code: 'PROTOCOL_ERROR', message } });
}

function fromBody(verb: string, body: string): unknown {
  if (body.trim() === '') return {};
  try {
    return JSON.parse(body);
  } catch (error) {
    return invalid(verb, `the body is no JSON: ${(error as Error).message}`);
  }
}

/** A name that comes twice makes a list. */
function fromQuery(verb: string, query: URLSearchParams): object {
  const takes = Object.assign({}, ...(VERBS.get(verb) ?? []).map(({ method }) => method.takes)) as Takes;
  const names = new Set(query.keys());
  return Object.fromEntries(
    [...names].map((name) => {
      const values = query.getAll(name).map((text) => textValue(takes[name] ?? takes[`${name}?`], text));
      return [name, values.length === 1 ? values[0] : values.flat()];
    }),
  );
}

function sendEvents(session: ApiSession, { query, headers }: LocalRequest, response: ServerResponse): void {
  const after = Number(headers['last-event-id'] ?? query.get('after') ?? Number.POSITIVE_INFINITY);
  response.writeHead(200, { 'Content-Type': 'text/event-stream; charset=utf-8' });
  response.write(': events of the cluster\n\n');
  const stop = session.listen(Number.isNaN(after) ? Number.POSITIVE_INFINITY : after, (event) => {
    response.write(`id: ${event.number}\ndata: ${JSON.stringify(event)}\n\n`);
    if (response.writableLength > MOST_UNREAD_BYTES) response.destroy();
  });
  response.once('close', stop);
}

function sendPage(response: ServerResponse): void {
  const page = packageFile('dist', 'page', 'index.html');
  if (page === null) {
    response.writeHead(200, { 'Content-Type': 'text/plain; charset=utf-8' });
    response.end('The HTTP API of a test cluster: /openapi.json describes it.\n');
    return;
  }
  response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' });
  response.end(page);
}
