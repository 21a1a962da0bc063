/** Whether the clock jumps in a test whose set-up has talked to another program, with `strict: 'latest'`. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { type Server, serverTest } from '../../src/hooks/vitest.js';
import { applicationOf } from '../../src/kit/virtual-time/scope.js';
import { sendRequest } from '../kit/virtual-time/databases/fake-database.js';
import { POSTGRES_STARTUP, postgresMessages } from '../kit/virtual-time/databases/messages.js';
import { client, measureMs, sleep } from '../kit/virtual-time/helpers.js';

const HOUR = 3_600_000;
const database = createServer((socket) =>
  socket
    .on('error', () => undefined)
    .on('data', (request) => request.includes('pg_sleep') || socket.write(postgresMessages('Z'))),
);
await once(database.listen(0, '127.0.0.1'), 'listening');
afterAll(() => void database.close());

const query = (db: Socket, text = 'truncate users') => sendRequest(db, postgresMessages('Q', text));

async function open(): Promise<Socket> {
  const db = connect((database.address() as AddressInfo).port, '127.0.0.1');
  await sendRequest(db, POSTGRES_STARTUP);
  return db;
}

/** The part of a short sleep that the clock has skipped. */
async function skippedMs({ kit }: Server): Promise<number> {
  const { clock } = applicationOf(kit);
  const beforeMs = clock.skippedMs;
  await sleep(20);
  return clock.skippedMs - beforeMs;
}

describe('a PostgreSQL connection that has sent LISTEN before the nodes started', () => {
  const test = serverTest({ virtualTime: true, strict: 'latest' });
  let db: Socket;
  beforeAll(async () => {
    db = await open();
    await query(db, 'LISTEN jobs');
    return () => void db.destroy();
  });
  test.beforeEach(async () => void (await query(db)));
  test('keeps the clock at real speed', async ({ server }) => expect(await skippedMs(server)).toBe(0));
});

describe("a kept database connection on which only the first test's set-up reads the database's clock", () => {
  const test = serverTest({ virtualTime: true, strict: 'latest' });
  let db: Socket;
  let setUps = 0;
  beforeAll(async () => {
    db = await open();
    return () => void db.destroy();
  });
  test.beforeEach(async () => {
    await query(db, setUps++ === 0 ? "insert into holds values (now() + interval '1 s')" : undefined);
  });
  test.for([1, 2])('keeps the clock at real speed only in that test (%i)', async (_, { server }) => {
    expect((await skippedMs(server)) > 0).toBe(setUps > 1);
  });
});

describe.shuffle.each(['beforeAll', 'beforeEach'])(
  'a connection to an outside service that was opened in %s',
  (hook) => {
    const base = serverTest({ virtualTime: true, strict: 'latest' });
    let db: Socket;
    const prepare = (setUp: () => unknown, test = base): void => {
      (hook === 'beforeAll' ? beforeAll : test.beforeEach)(async () => {
        db = await open();
        return () => void db.destroy();
      });
      test.beforeEach(async () => void (await setUp()));
    };

    describe('whose set-up query has been answered', () => {
      prepare(() => query(db, "insert into words values ('listen')"));

      base('lets the clock jump', { repeats: 1 }, async ({ server }) => {
        expect(await measureMs(() => sleep(HOUR))).toBe(HOUR);
        expect(await skippedMs(server)).toBeGreaterThan(0);
      });

      base.for([
        ['queries it', () => query(db)],
        ['listens to it', () => db.once('data', () => undefined)],
      ] as const)('keeps the clock at real speed once the test %s', async ([, use], { server }) => {
        await use();
        expect(await skippedMs(server)).toBe(0);
      });
    });

    describe.each([
      ['a pending reply', () => db.write(postgresMessages('Q', 'select pg_sleep(60)'))],
      ['LISTEN', () => query(db, 'LISTEN jobs').then(() => query(db))],
      ['SUBSCRIBE', () => sendRequest(db, Buffer.from('*2\r\n$9\r\nsubscribe\r\n$4\r\njobs\r\n'))],
      ['a WebSocket', () => sendRequest(db, Buffer.from('GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n'))],
      ['an event stream', () => sendRequest(db, Buffer.from('GET /events HTTP/1.1\r\n\r\n'))],
      ["the database's clock", () => query(db, "insert into holds values (now() + interval '1 s')")],
      ['a session timeout', () => query(db, 'set idle_session_timeout = 500')],
      ['AMQP', () => sendRequest(db, Buffer.from('AMQP\0\0\x09\x01'))],
      ['MQTT', () => sendRequest(db, Buffer.from('\x10\x0c\0\x04MQTT\x04\x02\0\x3c\0\0'))],
      ['NATS', () => sendRequest(db, Buffer.from('CONNECT {}\r\n'))],
    ])('whose set-up involves %s', (_, setUp) => {
      prepare(setUp);
      base('keeps the clock at real speed', async ({ server }) => {
        expect(await skippedMs(server)).toBe(0);
        // SUBSCRIBE goes to another server, so the fixture would rightly warn that its nodes are unused.
        await client(server).ping();
      });
    });

    describe('with an explicit outsidePeers', () => {
      const test = serverTest({ virtualTime: { outsidePeers: 'real-time' }, strict: 'latest' });
      prepare(() => query(db), test);
      test('keeps the clock at real speed', async ({ server }) => expect(await skippedMs(server)).toBe(0));
    });
  },
);

const test = serverTest({ virtualTime: true, strict: 'latest' }).extend<{ db: Socket }>({
  db: async ({ server: _ }, use) => {
    const db = await open();
    await query(db);
    await use(db);
    db.destroy();
  },
});

test('the clock still jumps after a database query in a fixture', async ({ db: _ }) => {
  expect(await measureMs(() => sleep(HOUR))).toBe(HOUR);
});
