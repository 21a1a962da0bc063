/** Pending calls end with their test, or with reset({ cancel: true }). test/package runs the same in real runners. */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connectServer, type Server, shareCluster, startServer } from '../../../src/index.js';
import { RunningTest } from '../../../src/runners/running-test.js';
import { sleep } from '../../interception/virtual-time/helpers.js';
import { errorMatching, openSocket, START_TIME, startWithManualClock } from './testkit.js';

const LONG = { timeout: '1000d' };
const CANCELLED = errorMatching('CANCELLED');
const never = (): boolean => false;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const start = (replicas = 0) => startServer({ replicas, clock: 'manual', startTime: START_TIME });

async function testOn(handle: Parameters<RunningTest['use']>[0]): Promise<RunningTest> {
  const test = new RunningTest();
  await test.use(handle);
  return test;
}

describe('reset()', () => {
  it('leaves a pending when() running, unless it gets cancel: true', async () => {
    await using server = await start();
    let isDone = false;
    const [kept, cancelled] = [server.when(() => isDone, LONG), server.when(never, LONG)];
    await server.reset();
    isDone = true;
    await kept;
    await server.reset({ cancel: true });
    await expect(cancelled).rejects.toMatchObject(
      errorMatching('CANCELLED', 'when(): cancelled, because reset({ cancel: true }) was called'),
    );
  });

  it('does not add the remaining time of a cancelled advance() to the next advance()', async () => {
    await using server = await start(1);
    const advancing = server.advance('1000d', { skipIdle: false });
    while (server.now() === START_TIME) await turn();
    await server.reset({ cancel: true, rewind: true });
    await server.advance('1s');
    expect(server.now()).toBe(START_TIME + 1000);
    await expect(advancing).rejects.toMatchObject(CANCELLED);
  });

  it('does not cancel the inVirtualTime() call in which it runs', async () => {
    await using server = await start();
    await server.inVirtualTime(async () => {
      const waiting = server.waitFor(never, LONG);
      await server.reset({ cancel: true });
      await expect(waiting).rejects.toMatchObject(CANCELLED);
      await server.advance('1s');
    });
  });

  it('cancels the calls of a shared server in both processes', async () => {
    await using server = await start();
    await using sharing = await shareCluster(server);
    await using remote = await connectServer(sharing.address);
    const calls = [server.when(never, LONG), remote.when(never, LONG), remote.whenBlocked('jobs', LONG)];
    await remote.refresh();
    await remote.reset({ cancel: true });
    for (const call of calls) await expect(call).rejects.toMatchObject(CANCELLED);
  });
});

describe('the end of a test', () => {
  it("cancels the test's pending failover, but not one that the file has started", async () => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1 });
    const [ofFile, ofTest] = [cluster.nodeForKey('a'), cluster.nodeForKey('b')];
    const options = { mode: 'crash', after: { commands: 1 } } as const;
    const surviving = cluster.failover(ofFile, options);
    const test = await testOn(cluster);
    const cancelled = cluster.failover(ofTest, options);
    await cluster.when(() => cluster.faults.length === 2);
    await test.end();
    await expect(cancelled).rejects.toMatchObject(CANCELLED);
    expect(cluster.faults).toHaveLength(1);
    cluster.connect(ofFile).on('error', never).write('INCR a\r\n');
    expect((await surviving).demoted).toBe(ofFile);
    expect(ofTest.state).toBe('running');
  });

  it('lets a cancelled failover undo its pause of the writes', async () => {
    await using server = await start(1);
    const { primary } = server;
    server.replicas[0]?.pauseReplication();
    await primary.command('SET', 'key', 1);
    const test = await testOn(server);
    void server.failover({ mode: 'graceful' });
    const queued = server.failover({ mode: 'crash' });
    while (server.now() === START_TIME) await turn();
    await test.end();
    await expect(queued).rejects.toMatchObject(CANCELLED);
    expect([server.primary, await primary.command('INCR', 'key')]).toEqual([primary, 2]);
  });

  it('cancels only its own calls among concurrent tests, and a call of unknown origin ends with the last test', async () => {
    await using server = await start();
    const [one, other] = [await testOn(server), await testOn(server)];
    const ended: string[] = [];
    const wait = (name: string) => void server.when(never, LONG).catch(() => ended.push(name));
    one.run(() => wait('one'));
    other.run(() => wait('other'));
    wait('unknown');
    await one.end();
    await turn();
    expect(ended).toEqual(['one']);
    await other.end();
    await turn();
    expect(ended).toEqual(['one', 'other', 'unknown']);
  });

  it('refuses later calls of a failed test, but lets it read state and end its faults', async () => {
    await using server = await start();
    const [failed, passed] = [await testOn(server), await testOn(server)];
    const fault = failed.run(() => server.primary.blackhole());
    const { promise: later, resolve } = deferred();
    const refused = failed.run(async () => {
      await later;
      fault.dispose();
      expect(server.now()).toBe(START_TIME);
      expect(() => server.primary.pause()).toThrow(
        'pause(): cancelled, because the test that made this call has failed',
      );
      await server.primary.kill();
    });
    const allowed = passed.run(() => later.then(() => server.primary.command('PING')));
    failed.fail(false);
    await Promise.all([failed.end(), passed.end()]);
    resolve();
    await expect(refused).rejects.toMatchObject(CANCELLED);
    expect([await allowed, server.faults]).toEqual(['PONG', []]);
  });

  it('does not cancel the start of nodes that a failed test has begun with startServer()', async () => {
    const test = new RunningTest();
    const starting = test.run(async () => {
      const started = await start();
      await started.waitFor('ok');
      return started;
    });
    test.fail(true);
    await test.end();
    await using server = await starting;
    expect(await server.primary.command('PING')).toBe('PONG');
  });

  it('keeps the timers of an abandoned inVirtualTime() action out of the next call', async () => {
    await using server = await start();
    const test = await testOn(server);
    let polls = 0;
    let isOver = false;
    void server.inVirtualTime(async () => {
      while (!isOver) await sleep(1000, polls++);
    }, LONG);
    while (polls < 3) await turn();
    await test.end();
    const before = polls;
    await server.inVirtualTime(() => sleep(3_600_000));
    isOver = true;
    expect(polls - before).toBeLessThan(100);
  });

  it('explains a timeout with the calls, their lines, the blocked commands and the faults', async () => {
    await using server = await start();
    const test = await testOn(server);
    const fault = server.inject({ error: 'ERR no' }, { command: 'GET' });
    server.connect().write('BLPOP jobs 0\r\n');
    await server.whenBlocked('jobs');
    expect(fault.hits).toBe(0);
    void server.whenCommand('SET', LONG);
    expect(test.fail(true)).toMatch(
      /pending calls:\n {2}whenCommand\(\) at .*cancel\.test\.ts:\d+.*\nblocked commands:\n {2}blpop jobs .*\nfaults:\n/i,
    );
    await test.end();
  });
});

describe('a connection to an outside service', () => {
  async function echoClient(): Promise<Socket> {
    const echo = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1');
    await once(echo, 'listening');
    const socket = await openSocket((echo.address() as AddressInfo).port);
    onTestFinished(() => void echo.close());
    return socket;
  }
  const query = (socket: Socket) => () => {
    socket.write('query');
    return once(socket, 'data');
  };
  const pendingIn = (server: Server) => server.inVirtualTime(() => server.kit.calls.describe());

  it.each(['a reset', 'the end of the test'])(
    'no longer keeps the clock from jumping after %s, until it is used again',
    async (end) => {
      await using server = await start();
      const socket = await echoClient();
      await server.reset();
      const test = end === 'a reset' ? null : await testOn(server);
      await server.inVirtualTime(query(socket));
      expect(await pendingIn(server)).toContain('an open connection');
      await (test?.end() ?? server.reset());
      expect(await pendingIn(server)).toContain('real work: none');
      await server.inVirtualTime(query(socket));
      expect(await pendingIn(server)).toContain('an open connection');
    },
  );

  it('still keeps the clock from jumping if a suite hook has used it', async () => {
    await using server = await start();
    await server.inVirtualTime(query(await echoClient()));
    await (await testOn(server)).end();
    await server.reset();
    expect(await pendingIn(server)).toContain('an open connection');
  });
});

function deferred(): { promise: Promise<void>; resolve(): void } {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((done) => {
    resolve = done;
  });
  return { promise, resolve };
}
