/** The notes on other programs, whose clocks do not jump. Their remedies wait in real time. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server as Listener, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { serverTest } from '../../src/hooks/vitest.js';
import type { Server, VirtualTimeOptions } from '../../src/index.js';
import { realNowMs } from '../../src/runtime/natives.js';
import { POSTGRES_STARTUP, postgresMessages } from '../kit/virtual-time/databases/messages.js';
import { sleep } from '../kit/virtual-time/helpers.js';
import { serverCase, WITH_VIRTUAL_TIME } from './cases.js';
import { failNearMiss, type NoteCase, type NoteRow } from './note-table.js';
import { startChild, useService } from './programs.js';

const ALWAYS_REAL = { virtualTime: { outsidePeers: 'always-real-time' } } as const;
const IN_2100 = { startTime: '2100-01-01T00:00:00Z' };
/** The real time after which the service and the broker have done their work. */
const WORK_MS = 2000;
const WAIT_MS = 3000;
/** How much an application's clock that follows real time may differ from it. */
const TOLERANCE_MS = 500;

async function portOf(listener: Listener): Promise<number> {
  await once(listener.listen(0, '127.0.0.1').unref(), 'listening');
  return (listener.address() as AddressInfo).port;
}

async function ask(socket: Socket, request: Buffer | string): Promise<string> {
  socket.write(request);
  return String(await once(socket, 'data'));
}

/** The mock database answers each request like PostgreSQL, with its time in a notice. */
const databasePort = await portOf(
  createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', () =>
        socket.write(Buffer.concat([postgresMessages('N', `<${realNowMs()}>`), postgresMessages('Z')])),
      ),
  ),
);
const INSERT = 'insert into orders (id) values (1) returning created_at';
const query = (db: Socket, text: string) => ask(db, postgresMessages('Q', text));

async function logIn(): Promise<Socket> {
  const db = connect(databasePort, '127.0.0.1');
  onTestFinished(() => void db.destroy());
  await ask(db, POSTGRES_STARTUP);
  return db;
}

async function expectFreshRow(): Promise<void> {
  const beforeMs = Date.now();
  const [, createdAt] = /<([\d.]+)>/.exec(await query(await logIn(), INSERT)) ?? [];
  expect(Number(createdAt)).toBeGreaterThan(beforeMs - TOLERANCE_MS);
}

const insertLater = (server: Server) => server.advance(WAIT_MS).then(expectFreshRow);

/** Without a reset, the date stays where the earlier test has left it. */
const afterSkippingTest = (options: typeof WITH_VIRTUAL_TIME | typeof ALWAYS_REAL, body: () => unknown) =>
  serverCase({ ...options, betweenTests: 'flush' }, body, {
    before: (server) => it('skips time', () => server.advance(WAIT_MS)),
  });

/** The child prints its date after a command, and then ends or stays connected. */
const pingingChild = ({ port }: Server, method: 'end' | 'write') =>
  startChild(
    `const socket = net.connect(${port}, '127.0.0.1').once('data', () => console.log(String(Date.now())));
    socket.${method}('PING\\r\\n');`,
  );

async function askChildLater(server: Server): Promise<void> {
  await sleep(WAIT_MS);
  const beforeMs = Date.now();
  const child = pingingChild(server, 'end');
  const [[dateMs]] = await Promise.all([once(child.stdout, 'data'), once(child, 'close')]);
  expect(Number(String(dateMs))).toBeGreaterThan(beforeMs - TOLERANCE_MS);
}

/** The service starts before the nodes, so it is no child of the code in virtual time. */
function besideService(define: (isDone: (item: string) => Promise<string>) => NoteCase): NoteCase {
  return (judged) => {
    const service = useService(WORK_MS);
    define(async (item) => {
      const socket = connect(service.port, '127.0.0.1');
      const [reply] = await Promise.all([ask(socket, item), once(socket, 'close')]);
      return reply;
    })(judged);
  };
}

const awaitService = (options: typeof WITH_VIRTUAL_TIME | typeof ALWAYS_REAL) =>
  besideService((isDone) =>
    serverCase(options, async () => {
      await isDone('mail');
      await sleep(WAIT_MS);
      expect(await isDone('mail')).toBe('true');
    }),
  );

/** The broker confirms a subscription, and sends a message later. */
const brokerPort = await portOf(
  createServer((socket) =>
    socket
      .on('error', () => undefined)
      .once('data', () => {
        socket.write('subscribed');
        setTimeout(() => socket.write('message'), WORK_MS).unref();
      }),
  ),
);

async function subscribe(): Promise<{ socket: Socket; messages: string[] }> {
  const socket = connect(brokerPort, '127.0.0.1');
  const messages: string[] = [];
  await ask(socket, 'orders');
  return { socket: socket.on('data', (message) => messages.push(String(message))), messages };
}

function awaitMessage(virtualTime: true | VirtualTimeOptions, isUnreferenced = false): NoteCase {
  return (judged) => {
    const test = serverTest({ virtualTime, strict: 'latest' });
    let messages: string[];
    test.beforeEach(async () => {
      const subscriber = await subscribe();
      messages = subscriber.messages;
      if (isUnreferenced) subscriber.socket.unref();
      return () => void subscriber.socket.destroy();
    });
    test('runs', judged, async () => {
      await sleep(WAIT_MS);
      expect(messages).toEqual(['message']);
    });
  };
}

const failAfterJump = () => sleep(60_000).then(failNearMiss);

export const OTHER_PROGRAM_NOTES: readonly NoteRow[] = [
  {
    name: "a database's clock",
    note: /The clock of PostgreSQL at \S+ is \d+ s behind .*'always-real-time', which makes advance\(\) wait in real time\.$/m,
    isSlow: true,
    mistake: serverCase(WITH_VIRTUAL_TIME, insertLater),
    remedies: { "'always-real-time'": serverCase(ALWAYS_REAL, insertLater) },
    nearMisses: {
      'a file that only reads': serverCase(WITH_VIRTUAL_TIME, async (server) => {
        await server.advance('1m');
        await query(await logIn(), 'select 1').then(failNearMiss);
      }),
      'a test without a date or the name of a time': serverCase(WITH_VIRTUAL_TIME, async (server) => {
        await server.advance('1m');
        await query(await logIn(), 'insert into items (price) values (9)').then(failNearMiss);
      }),
      'a write before the clocks differ': serverCase(WITH_VIRTUAL_TIME, async () => {
        await query(await logIn(), INSERT).then(failAfterJump);
      }),
      'a test without a statement': serverCase(WITH_VIRTUAL_TIME, () => logIn().then(failAfterJump), {
        before: (server) =>
          it('writes', async () => {
            await server.advance('1m');
            await query(await logIn(), INSERT);
          }),
      }),
    },
  },
  {
    name: "a database's clock beside the option startTime",
    note: /The clock of PostgreSQL .*'always-real-time'.* Also omit the option startTime\./,
    mistake: serverCase({ ...WITH_VIRTUAL_TIME, ...IN_2100 }, expectFreshRow),
    remedies: { "'always-real-time' and no startTime": serverCase(ALWAYS_REAL, expectFreshRow) },
    nearMisses: {
      'a file that only reads': serverCase({ ...WITH_VIRTUAL_TIME, ...IN_2100 }, async () => {
        await query(await logIn(), 'select 1').then(failNearMiss);
      }),
    },
  },
  {
    name: "a database's clock after earlier tests have skipped time, without the advice to set startTime",
    note: /^(?!.*startTime).*The clock of PostgreSQL .*'always-real-time'.*Earlier tests have skipped \d+ ms/s,
    isSlow: true,
    mistake: afterSkippingTest(WITH_VIRTUAL_TIME, expectFreshRow),
    remedies: { "'always-real-time'": afterSkippingTest(ALWAYS_REAL, expectFreshRow) },
    nearMisses: {},
  },
  {
    name: "a child's clock",
    note: /A child process or a worker thread was connected to the nodes\. .* 'always-real-time'/,
    isSlow: true,
    mistake: serverCase(WITH_VIRTUAL_TIME, askChildLater),
    remedies: { "'always-real-time'": serverCase(ALWAYS_REAL, askChildLater) },
    nearMisses: {
      'a connected child that is idle in this test': serverCase(
        { ...WITH_VIRTUAL_TIME, betweenTests: 'flush' },
        failNearMiss,
        {
          before: (server) =>
            beforeAll(async () => {
              await sleep(60_000);
              const child = pingingChild(server, 'write');
              await once(child.stdout, 'data');
              return () => void child.kill();
            }),
        },
      ),
    },
  },
  {
    name: 'a service that is still at work',
    note: /The clock skipped \d+ ms shortly after contact with \S+, .* 'always-real-time'/,
    isSlow: true,
    mistake: awaitService(WITH_VIRTUAL_TIME),
    remedies: { "'always-real-time'": awaitService(ALWAYS_REAL) },
    nearMisses: {
      'a contact of an earlier test': besideService((isDone) =>
        serverCase(WITH_VIRTUAL_TIME, failAfterJump, { before: () => it('asks', () => isDone('mail')) }),
      ),
    },
  },
  {
    name: "an idle connection of a fixture's set-up",
    note: /skipped \d+ ms beside an idle connection to \S+, .* outsidePeers: 'real-time'/,
    isSlow: true,
    mistake: awaitMessage(true),
    remedies: { "'real-time'": awaitMessage({ outsidePeers: 'real-time' }) },
    nearMisses: {
      'a database that the set-up has only emptied': (judged) => {
        const test = serverTest({ ...WITH_VIRTUAL_TIME, strict: 'latest' });
        test.beforeEach(async () => void (await query(await logIn(), 'truncate orders')));
        test('runs', judged, failAfterJump);
      },
      "a connection of an earlier test's set-up": (judged) => {
        const test = serverTest({ ...WITH_VIRTUAL_TIME, strict: 'latest' });
        let subscriber: Awaited<ReturnType<typeof subscribe>> | undefined;
        test.beforeEach(async () => {
          subscriber ??= await subscribe();
        });
        afterAll(() => void subscriber?.socket.destroy());
        test('connects', () => undefined);
        test('runs', judged, failAfterJump);
      },
    },
  },
  {
    name: "an idle connection of a fixture's set-up, after unref()",
    note: /skipped \d+ ms beside an idle connection to \S+, .* outsidePeers: 'always-real-time'/,
    isSlow: true,
    mistake: awaitMessage(true, true),
    remedies: { "'always-real-time'": awaitMessage({ outsidePeers: 'always-real-time' }, true) },
    nearMisses: {
      'a test that skips no time': (judged) => {
        const test = serverTest({ ...WITH_VIRTUAL_TIME, strict: 'latest' });
        test.beforeEach(async () => {
          const { socket } = await subscribe();
          return () => void socket.unref().destroy();
        });
        test('runs', judged, failNearMiss);
      },
    },
  },
];
