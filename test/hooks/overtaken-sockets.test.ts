/** The note that a failure gets if the clock has jumped while a socket from a fixture's set-up was open. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterAll, describe, expect, type TestContext } from 'vitest';
import { serverTest } from '../../src/hooks/vitest.js';
import { vitestTestOf } from '../../src/runners/vitest-adapter.js';
import { sleep } from '../kit/virtual-time/helpers.js';

const broker = createServer((socket) => socket.on('error', () => undefined).pipe(socket));
await once(broker.listen(0, '127.0.0.1'), 'listening');
const { port } = broker.address() as AddressInfo;
afterAll(() => void broker.close());

const send = (socket: Socket) => socket.write('SUBSCRIBE\ndestination:orders\n\n\0') && once(socket, 'data');
const notesOf = ({ context }: TestContext['task']) => vitestTestOf(context).notes.join('\n');
const noteWith = (rule: string) =>
  new RegExp(`skipped 60000 ms .* to 127.0.0.1:${port}, .* outsidePeers: '${rule}'`);

describe.shuffle('a socket to an outside service, opened in beforeEach', () => {
  const test = serverTest({ virtualTime: true, strict: 'latest' });
  let socket: Socket;
  test.beforeEach(async () => {
    socket = connect(port, '127.0.0.1');
    await send(socket);
    return () => void socket.destroy();
  });

  test("is named in the failure's note after a clock jump, even if it is used or closed later", {
    repeats: 1,
  }, async ({ task, server }) => {
    expect(notesOf(task)).not.toContain('outsidePeers');
    await server.primary.command('SET', 'lock', 1, 'PX', 60_900);
    await sleep(60_000);
    await send(socket);
    socket.destroy();
    expect(notesOf(task)).toMatch(noteWith('real-time'));
    expect(await server.primary.command('EXISTS', 'lock')).toBe(1);
  });

  test("makes a failure's note suggest outsidePeers: 'always-real-time' if it is unref()ed", async ({
    task,
  }) => {
    socket.unref();
    await sleep(60_000);
    expect(notesOf(task)).toMatch(noteWith('always-real-time'));
  });

  test("is not named in the failure's note after a sleep at real speed", async ({ task }) => {
    await send(socket);
    await sleep(25);
    expect(notesOf(task)).not.toContain('outsidePeers');
  });

  test.for([
    ['expected [] to have a length of 1', true],
    ['WRONGTYPE Operation against a key holding the wrong kind of value', false],
  ] as const)(
    'with the failure "%s", is named in the failure\'s note: %s',
    async ([message, isNamed], { task }) => {
      const running = Object.assign(vitestTestOf(task.context), { expectsFailure: true });
      await sleep(60_000);
      expect(noteWith('real-time').test(running.fail(false, new Error(message)))).toBe(isNamed);
    },
  );

  test("is not named in the failure's note if it was closed before the clock jumped", async ({ task }) => {
    socket.destroy();
    await sleep(60_000);
    expect(notesOf(task)).not.toContain('outsidePeers');
  });
});

const test = serverTest({ virtualTime: true, strict: 'latest' }).extend(
  'subscriber',
  { scope: 'file' },
  async ({ server: _ }, { onCleanup }) => {
    const socket = connect(port, '127.0.0.1');
    onCleanup(() => void socket.destroy());
    await send(socket);
    return socket;
  },
);

test.for([1, 2])(
  "a socket of a file-scoped fixture is named in the failure's note of test %i, which uses it",
  async (_, { subscriber, task }) => {
    await sleep(60_000);
    await send(subscriber);
    expect(notesOf(task)).toMatch(noteWith('(always-)?real-time'));
  },
);
