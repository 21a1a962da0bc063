import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { Queue, Worker } from 'bullmq';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { serverTest, useServer } from '../../../../src/hooks/vitest.js';
import type { Cluster, Server } from '../../../../src/index.js';
import { applicationOf } from '../../../../src/kit/virtual-time/scope.js';
import { realNowMs } from '../../../../src/runtime/natives.js';
import { clusterClient } from '../../../advice/cases.js';
import { needs, posix } from '../../../support/needs.js';
import { freePort } from '../../../support/ports.js';
import { SLOW } from '../../../support/slow.js';
import { openDatabaseSession, sendRequest } from '../databases/fake-database.js';
import { POSTGRES_STARTUP, postgresMessages } from '../databases/messages.js';
import {
  client,
  cluster,
  LONG_MAX_HOLD,
  listenOnFreePort,
  measureMs,
  retry,
  server,
  sleep,
} from '../helpers.js';
import { useOutsideDatabase } from './outside-database.js';

const HOUR = 3_600_000;
const database = useOutsideDatabase();

/** Reads both clocks so that a stall of the process cannot fail the check. */
function expectRealDate(): void {
  const [beforeMs, dateMs, afterMs] = [realNowMs(), Date.now(), realNowMs()];
  expect(dateMs).toBeGreaterThan(beforeMs - 20);
  expect(dateMs).toBeLessThan(afterMs + 20);
}

async function isSleepSkipped({ kit }: Server | Cluster): Promise<boolean> {
  const { clock } = applicationOf(kit);
  const beforeMs = clock.skippedMs;
  await sleep(20);
  return clock.skippedMs > beforeMs;
}

function watchWarnings(): () => string[] {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  return () => spy.mock.calls.map(([text]) => String(text));
}

async function inside(action: (nodes: Server) => Promise<void>, options: Parameters<typeof server>[0] = {}) {
  const nodes = await server(options);
  await nodes.inVirtualTime(() => action(nodes), LONG_MAX_HOLD);
}

describe('the first contact with another program', () => {
  it.for(['port', 'path'] as const)(
    'at a %s waits out the skipped sleeps, and ends the skipping',
    needs(posix()),
    (at) =>
      inside(async (nodes) => {
        await sleep(300);
        const beforeMs = Date.now();
        await openDatabaseSession(database[at]);
        expect(Date.now()).toBeGreaterThanOrEqual(beforeMs);
        expectRealDate();
        expect(await isSleepSkipped(nodes)).toBe(false);
      }),
  );

  it('does not shorten the next sleep by the time that the date has caught up', async () => {
    const nodes = await server();
    await nodes.inVirtualTime(
      async () => {
        // Pending work lets the clock run at real speed, but it stands still while code computes.
        const child = spawn(process.execPath, ['-e', 'process.stdin.resume()']);
        onTestFinished(() => void child.kill());
        await sleep(5);
        for (const endMs = realNowMs() + 200; realNowMs() < endMs; );
        applicationOf(nodes.kit).tie.onContact('SQLite');
        const startMs = realNowMs();
        await sleep(200);
        expect(realNowMs() - startMs).toBeGreaterThan(195);
        expectRealDate();
      },
      { maxHold: 1 },
    );
  });

  it('stops the timers and TTLs while it waits', () =>
    inside(async (nodes) => {
      await sleep(300);
      await nodes.primary.command('SET', 'lock', 1, 'PX', 100);
      const startMs = performance.now();
      const socket = connect(database.port, '127.0.0.1');
      onTestFinished(() => void socket.destroy());
      expect(Date.now()).toBeLessThan(realNowMs() + 20);
      expect(performance.now() - startMs).toBeLessThan(1);
      expect(await nodes.primary.command('PTTL', 'lock')).toBeGreaterThan(0);
    }));

  it('sets a date back that is over 30 s ahead, keeps the TTLs, and warns', () =>
    inside(async (nodes) => {
      const warnings = watchWarnings();
      await sleep(HOUR / 2);
      await nodes.primary.command('SET', 'session', 1, 'EX', 600);
      await openDatabaseSession(database.port);
      expectRealDate();
      expect(await nodes.primary.command('TTL', 'session')).toBeLessThanOrEqual(600);
      expect(warnings()).toEqual([
        expect.stringMatching(
          new RegExp(`ahead of the clock of localhost:${database.port}, and is set back`),
        ),
      ]);
    }));

  it.for([
    ['waits out a short', 300, true],
    ['takes back a long', HOUR, false],
  ] as const)('%s advance() of an earlier test', async ([, durationMs, goesOn]) => {
    const nodes = await server();
    watchWarnings();
    await nodes.inVirtualTime(() => nodes.advance(durationMs));
    await nodes.inVirtualTime(async () => {
      const beforeMs = Date.now();
      await openDatabaseSession(database.port);
      expect(Date.now() >= beforeMs).toBe(goesOn);
      expectRealDate();
    });
  });

  it('lets a date that has stood still catch up', () =>
    inside(async () => {
      for (const endMs = realNowMs() + 100; realNowMs() < endMs; );
      await openDatabaseSession(database.port);
      expectRealDate();
    }));

  it("keeps the time that the test's advance() has skipped", () =>
    inside(async (nodes) => {
      await nodes.advance(HOUR);
      await openDatabaseSession(database.port);
      expect(Date.now() - realNowMs()).toBeGreaterThan(HOUR / 2);
    }));

  it('keeps the date of startTime, and ends the skipping', () =>
    inside(
      async (nodes) => {
        await sleep(HOUR / 2);
        await openDatabaseSession(database.port);
        expect(new Date().toISOString()).toMatch(/^2020-01-01T00:3/);
        expect(await isSleepSkipped(nodes)).toBe(false);
      },
      { startTime: '2020-01-01T00:00:00Z' },
    ));

  it.for(['port', 'path'] as const)(
    'can be a connection to a %s from before virtual time',
    needs(posix()),
    async (at) => {
      const socket = await openDatabaseSession(database[at]);
      await inside(async (nodes) => {
        if (at === 'port') expect(await isSleepSkipped(nodes)).toBe(false);
        await sleep(100);
        await sendRequest(socket, postgresMessages('Q', 'select 1'));
        expectRealDate();
      });
    },
  );

  it('is named in a warning after 2.5 s at real speed', SLOW, () =>
    inside(async () => {
      const warnings = watchWarnings();
      await openDatabaseSession(database.port);
      while (warnings().length === 0) await sleep(500);
      expect(warnings()[0]).toMatch(
        new RegExp(`clock of localhost:${database.port}\\. .*outsidePeers: 'databases'`),
      );
    }),
  );
});

describe('the clock goes on skipping', () => {
  it('after a connection to a server of this process, and one to a closed port', () =>
    inside(async (nodes) => {
      await sleep(HOUR / 2);
      const own = await listenOnFreePort(createServer((socket) => socket.end()));
      await once(connect(own, '127.0.0.1').resume(), 'close');
      await once(connect(await freePort(), '127.0.0.1'), 'error');
      expect(Date.now() - realNowMs()).toBeGreaterThan(HOUR / 4);
      expect(await isSleepSkipped(nodes)).toBe(true);
    }));

  it.runIf(process.platform === 'linux')(
    'after a request to an unref()ed server from before virtual time',
    async () => {
      const own = await listenOnFreePort(createServer((socket) => socket.end()).unref());
      await inside(async (nodes) => {
        await once(connect(own, '127.0.0.1').resume(), 'close');
        expect(await isSleepSkipped(nodes)).toBe(true);
      });
    },
  );

  it('until the built-in timeout of fetch() fires', () =>
    inside(async () => {
      const silent = createHttpServer(() => undefined);
      onTestFinished(() => silent.closeAllConnections());
      const reply = fetch(`http://127.0.0.1:${await listenOnFreePort(silent)}`);
      await expect(reply).rejects.toMatchObject({ cause: { code: 'UND_ERR_HEADERS_TIMEOUT' } });
    }));

  it.for(['databases', 'replies-only'] as const)(
    "beside a database with outsidePeers: '%s'",
    async (outsidePeers) => {
      const nodes = await server();
      await nodes.inVirtualTime(
        async () => {
          await openDatabaseSession(database.port);
          expect(await measureMs(() => sleep(HOUR))).toBeGreaterThanOrEqual(HOUR);
        },
        { outsidePeers },
      );
    },
  );

  it("after another program has started, for which only the shell's basics do not wait", needs(posix()), () =>
    inside(async (nodes) => {
      await sleep(HOUR / 2);
      execFileSync('sh', ['-c', 'echo a | cat']);
      expect(Date.now() - realNowMs()).toBeGreaterThan(HOUR / 4);
      watchWarnings();
      execFileSync('/bin/date');
      expect(Date.now()).toBeLessThan(realNowMs() + 20);
      expect(await isSleepSkipped(nodes)).toBe(true);
    }),
  );

  it("in advance(), a failover and a drill, also after a query has used the database's clock", async () => {
    const nodes = await cluster({ masters: 3, replicas: 1 });
    await nodes.inVirtualTime(async () => {
      await openDatabaseSession(database.port, "select 1 where now() - interval '1 s' < now()");
      const { clock } = applicationOf(nodes.kit);
      const redis = clusterClient(nodes);
      const incrementUntilDone = () => retry(() => redis.incr('a'));
      for (const [call, leastMs] of [
        [() => nodes.advance(HOUR), HOUR - 1000],
        [() => nodes.failover(nodes.nodeForKey('a'), { mode: 'crash', oldMaster: 'replica' }), 10_000],
        [() => nodes.drill('crash', incrementUntilDone), 10_000],
      ] as const) {
        const beforeMs = clock.skippedMs;
        await call();
        expect(clock.skippedMs - beforeMs).toBeGreaterThan(leastMs);
      }
      expect(await isSleepSkipped(nodes)).toBe(false);
    });
  });
});

describe.for(['reset', 'flush', 'nothing'] as const)(
  "after a contact, with betweenTests: '%s'",
  (betweenTests) => {
    const nodes = useServer({ virtualTime: true, betweenTests });
    const ids: string[] = [];
    let [queue, worker]: [Queue?, Worker?] = [];
    beforeAll(async () => {
      await once(connect(database.port, '127.0.0.1').end().resume(), 'close');
      const connection = { host: nodes.host, port: nodes.port };
      queue = new Queue('mail', { connection });
      worker = new Worker('mail', async () => 'sent', { connection });
    });
    afterAll(async () => void (await Promise.all([queue?.close(), worker?.close()])));

    it.for([1, 2])('test %i begins at the real date, and a kept BullMQ worker goes on', async () => {
      expectRealDate();
      const completed = once(worker as Worker, 'completed');
      await queue?.add('welcome', {}, { delay: 20 });
      await completed;
      await nodes.advance('2m');
      const redis = client(nodes);
      if (betweenTests !== 'nothing') return;
      ids.push(String(await redis.xadd('events', '*', 'a', 1)));
      expect(ids).toEqual([...new Set(ids)].sort());
      await redis.set('session', 1, 'EX', 300, 'NX');
      expect(await redis.ttl('session')).toBeLessThanOrEqual(300 - 120 * (ids.length - 1));
    });
  },
);

describe.for(['beforeAll', 'beforeEach'])(
  'with a fixture, and a connection to a database from %s',
  (hook) => {
    const test = serverTest({ virtualTime: true });
    let socket: Socket;
    (hook === 'beforeAll' ? beforeAll : test.beforeEach)(async () => {
      socket = connect(database.port, '127.0.0.1');
      await sendRequest(socket, POSTGRES_STARTUP);
      return () => void socket.destroy();
    });
    test.beforeEach(() => sendRequest(socket, postgresMessages('Q', 'truncate orders')));

    test.for([1, 2])(
      'test %i begins at the real date, and skips only a drill',
      async (_, { server: nodes }) => {
        expectRealDate();
        const redis = client(nodes);
        expect(await isSleepSkipped(nodes)).toBe(false);
        const { clock } = applicationOf(nodes.kit);
        const beforeMs = clock.skippedMs;
        await nodes.drill('restart-all', () => retry(() => redis.incr('visits')));
        expect(clock.skippedMs - beforeMs).toBeGreaterThan(1000);
      },
    );
  },
);
