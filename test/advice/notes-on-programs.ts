/** The notes on other programs, whose clocks do not jump. Their remedies wait in real time. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server as Listener, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { Server } from '../../src/index.js';
import { realNowMs } from '../../src/runtime/natives.js';
import { POSTGRES_STARTUP, postgresMessages } from '../interception/virtual-time/databases/messages.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { serverCase, WITH_VIRTUAL_TIME } from './cases.js';
import { failNearMiss, type NoteRow } from './note-table.js';

const ALWAYS_REAL = { virtualTime: { outsidePeers: 'always-real-time' } } as const;
const IN_2100 = { startTime: '2100-01-01T00:00:00Z' };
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
];
