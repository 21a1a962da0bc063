/** Hooks and fixtures warn if the Redis clients of their file or suite all went to another server. */
import { once } from 'node:events';
import { connect, createServer, Socket } from 'node:net';
import { Redis } from 'ioredis';
import { afterAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { useServer } from '../../src/hooks/hooks.js';
import { serverTest } from '../../src/hooks/vitest.js';
import { type Server, startServer } from '../../src/index.js';
import { freePorts } from '../support/ports.js';
import { asJestHooks, ManualHooks } from './manual-hooks.js';

const PING = '*1\r\n$4\r\nPING\r\n';
const emitted: unknown[] = [];
beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation((text) => void emitted.push(text)));
const takeWarnings = () => emitted.splice(0);
const warningOf = (call: string, port: number) =>
  expect.stringContaining(
    `No client has used the nodes of ${call}, but Redis clients went to 127.0.0.1:${port}.`,
  );

/** Starts a server whose reply looks like a Redis command. */
async function otherServer() {
  const server = createServer((socket) => socket.once('data', () => socket.end(PING)));
  // Each address gets only one warning, so no port may be used twice.
  const port = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { server, port };
}

async function send(to: number | Socket, text = PING): Promise<void> {
  const socket = typeof to === 'number' ? connect(to, '127.0.0.1') : to;
  socket.write(text);
  await once(socket, 'data');
  socket.destroy();
}

async function failToConnect(port: number): Promise<void> {
  await once(new Redis({ host: '127.0.0.1', port, retryStrategy: () => null }), 'error');
}

async function warningsOfSuite(run: (server: Server) => Promise<unknown>) {
  const write = Reflect.get(Socket.prototype, '_writeGeneric');
  const hooks = new ManualHooks();
  const server = useServer({}, asJestHooks(hooks));
  await hooks.run('beforeAll');
  await run(server);
  await server.reset();
  await hooks.run('afterAll');
  expect(Reflect.get(Socket.prototype, '_writeGeneric')).toBe(write);
  return takeWarnings();
}

describe('useServer()', () => {
  it('warns once of a client that connected to another server before the nodes started', async () => {
    const { port } = await otherServer();
    const early = connect(port, '127.0.0.1');
    await once(early, 'connect');
    const warnings = await warningsOfSuite((server) =>
      Promise.all([send(early), server.primary.command('PING')]),
    );
    expect(warnings).toEqual([warningOf('useServer()', port)]);
    expect(await warningsOfSuite(() => send(port))).toEqual([]);
  });

  it('warns of a client that found no server at its address', async () => {
    const { server, port } = await otherServer();
    await once(server.close(), 'close');
    expect(await warningsOfSuite(() => failToConnect(port))).toEqual([warningOf('useServer()', port)]);
  });

  it('gives no warning about a client that waits for the fixed port of a later hook', async () => {
    const [port, later] = [await freePorts(1), new ManualHooks()];
    useServer({ port }, asJestHooks(later));
    expect(await warningsOfSuite(() => failToConnect(port))).toEqual([]);
    await later.run('beforeAll');
    await later.run('afterAll');
  });

  it.each<[string, (server: Server, otherPort: number) => Promise<unknown>]>([
    ['only the handle is used', (server) => server.primary.command('PING')],
    ['another protocol goes elsewhere', (_, port) => send(port, 'GET / HTTP/1.1\r\n\r\n')],
    ['one client uses the nodes', (server, port) => send(port).then(() => send(server.port))],
    [
      'a killed node refuses the client',
      (server) => server.primary.kill().then(() => failToConnect(server.port)),
    ],
    [
      'the client uses other nodes of the file',
      async () => {
        await using second = await startServer();
        await send(second.port);
      },
    ],
  ])('gives no warning about another server if %s', async (_, run) => {
    const { port } = await otherServer();
    expect(await warningsOfSuite((server) => run(server, port))).toEqual([]);
  });
});

describe.each([false, true])('a fixture with virtualTime: %s', (virtualTime) => {
  let port = 0;
  afterAll(() => expect(takeWarnings()).toEqual([warningOf('the fixture', port)]));

  describe('whose clients all connect to another server', () => {
    serverTest({ virtualTime })('prints a warning at the end of its suite', async ({ server }) => {
      ({ port } = await otherServer());
      await send(port);
      expect(server.counters.commands()).toBe(0);
    });
  });
});
