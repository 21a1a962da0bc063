/** Fixtures, hooks and startServer() of the vitest entry, among tests that overlap. */
import { afterAll, beforeAll, describe } from 'vitest';
import {
  expect,
  type Server,
  sentinelTest,
  serverTest,
  startServer,
  test,
  useServer,
} from '../../src/hooks/vitest.js';
import { freePorts } from '../support/ports.js';

/** Each call resolves when `count` calls have been made. */
function barrier(count: number): () => Promise<void> {
  const waiting: (() => void)[] = [];
  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) === count) for (const go of waiting) go();
    });
}

describe('the fixture server', () => {
  const allHaveWritten = barrier(3);
  const used = new Set<Server>();
  afterAll(() => expect(used.size).toBe(3));

  test.concurrent.for([1, 2, 3])('gives concurrent test %i its own server', async (_, { server }) => {
    used.add(server);
    await server.primary.command('INCR', 'visits');
    await allHaveWritten();
    expect(await server.primary.command('GET', 'visits')).toBe('1');
  });

  test.for([1, 2])('rewinds the time for test %i, which reuses a server', async (_, { server }) => {
    used.add(server);
    await server.primary.command('SET', 'key', 'value', 'PXAT', Date.now() + 600_000);
    expect(await server.primary.command('EXISTS', 'key')).toBe(1);
    await server.advance('30m');
  });
});

const ownTest = serverTest();
const port = await freePorts(1);
const fixedPortTest = serverTest({ port });

describe('a fixture whose server a test stops', () => {
  ownTest.for([1, 2])('gives test %i a running server without earlier events', async (_, { server }) => {
    expect(server.events).toEqual([]);
    expect(await server.primary.command('PING')).toBe('PONG');
    await server.stop();
  });
});

describe('a fixture with a fixed port', () => {
  fixedPortTest.concurrent.for([1, 2, 3])(
    "serves concurrent test %i exclusively until that test's onTestFinished callback has run",
    async (_, { server, onTestFinished }) => {
      expect([server.port, await server.primary.command('INCR', 'visits')]).toEqual([port, 1]);
      onTestFinished(async () => expect(await server.primary.command('INCR', 'visits')).toBe(2));
    },
  );
});

describe('a fixture with fixed ports for its Sentinels', async () => {
  const sentinelPort = await freePorts(3);
  sentinelTest({ sentinelPort }).concurrent.for([1, 2])(
    'serves concurrent test %i exclusively, on those ports',
    async (_, { group }) => {
      expect([group.sentinels[0]?.port, await group.primary.command('INCR', 'visits')]).toEqual([
        sentinelPort,
        1,
      ]);
    },
  );
});

describe('startServer() in concurrent tests', () => {
  const allHaveStarted = barrier(2);
  const lastHasEnded = barrier(2);
  const started: Server[] = [];
  afterAll(() => expect(started.map(({ primary }) => primary.isRunning)).toEqual([false, false]));

  test.concurrent('keeps the server of a long test running', async () => {
    const server = await startServer();
    started.push(server);
    await allHaveStarted();
    await lastHasEnded();
    expect(await server.primary.command('PING')).toBe('PONG');
  });

  test.concurrent('starts a separate server for a short test', async ({ onTestFinished }) => {
    onTestFinished(lastHasEnded);
    started.push(await startServer());
    await allHaveStarted();
    expect(started[0]).not.toBe(started[1]);
  });
});

describe.concurrent('startServer() in beforeAll, while a test of another suite runs', () => {
  const testIsRunning = barrier(2);
  const hasStarted = barrier(2);
  const testHasEnded = barrier(2);
  let server: Server;

  test("the server is already running during the other suite's test", async ({ onTestFinished }) => {
    onTestFinished(testHasEnded);
    await testIsRunning();
    await hasStarted();
    expect(server.primary.isRunning).toBe(true);
  });

  describe('the suite of that beforeAll', () => {
    beforeAll(async () => {
      await testIsRunning();
      server = await startServer();
      await hasStarted();
    });
    test("still has its server after the other suite's test has ended", async () => {
      await testHasEnded();
      expect(server.primary.isRunning).toBe(true);
    });
  });
});

describe('useServer()', () => {
  const server = useServer();
  const hasWritten = barrier(2);
  const otherHasBegun = barrier(2);
  const warnings: unknown[][] = [];
  beforeAll(() => {
    const { emitWarning } = process;
    process.emitWarning = (...args: unknown[]) => void warnings.push(args);
    return () => {
      process.emitWarning = emitWarning;
    };
  });

  describe.concurrent('with overlapping tests', () => {
    test('keeps the keys of a running test', async () => {
      await server.primary.command('SET', 'key', 'value');
      await hasWritten();
      await otherHasBegun();
      expect(await server.primary.command('GET', 'key')).toBe('value');
    });

    describe('a later test', () => {
      beforeAll(hasWritten);
      test('causes one warning that recommends a fixture for concurrent tests', async () => {
        await otherHasBegun();
        expect(warnings).toEqual([
          [expect.stringMatching(/^useServer\(\): concurrent tests.*fixture/), 'RedisTestClusterWarning'],
        ]);
      });
    });
  });

  test.each([1, 2])('resets data and time before test %i, which runs alone', async () => {
    expect(await server.primary.command('SET', 'key', 1, 'NX', 'PXAT', Date.now() + 600_000)).toBe('OK');
    expect(await server.primary.command('PERSIST', 'key')).toBe(1);
    await server.advance('30m');
  });
});
