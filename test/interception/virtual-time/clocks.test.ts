import crypto from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, createServer as createHttp2Server } from 'node:http2';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SLOW } from '../../support/slow.js';
import { client, LONG_MAX_HOLD, listenOnFreePort, measureMs, server, sleep } from './helpers.js';

const START = { clock: 'manual', startTime: new Date('2030-01-01') } as const;

describe('the other clocks inside inVirtualTime()', () => {
  it('agree with Date', async () => {
    await (await server(START)).inVirtualTime(async () => {
      performance.mark('start');
      await sleep(86_400_000);
      const day = new Intl.DateTimeFormat('en-US', { timeZone: 'UTC' });
      expect([day.format(), day.format(0)]).toEqual(['1/2/2030', '1/1/1970']);
      expect(day.formatToParts()).toContainEqual({ type: 'year', value: '2030' });
      expect(performance.mark('end').startTime).toBeCloseTo(performance.now(), 1);
      const measures = [
        performance.measure('a', 'start'),
        performance.measure('b', { start: 'start' }),
        performance.measure('c', 'start', 'end'),
      ];
      expect(measures.map(({ duration }) => Math.round(duration))).toEqual([
        86_400_000, 86_400_000, 86_400_000,
      ]);
      performance.clearMarks();
      performance.clearMeasures();
    });
  });

  it.runIf('Temporal' in globalThis)('include Temporal and UUIDs of version 7', async () => {
    await (await server(START)).inVirtualTime(() => {
      const { Now } = Reflect.get(globalThis, 'Temporal');
      expect(
        [Now.instant(), Now.plainDateISO('Asia/Tokyo'), Now.plainTimeISO('Asia/Tokyo')].map(String),
      ).toEqual(['2030-01-01T00:00:00Z', '2030-01-01', '09:00:00']);
      expect(Reflect.get(crypto, 'randomUUIDv7')()).toMatch(/^01b8dac5-b400-7[\da-f]{3}-[89ab]/);
    });
  });

  it('include the Date header of HTTP/1 and HTTP/2, unless the handler sets it', async () => {
    await (await server(START)).inVirtualTime(async () => {
      const respond = (
        { url }: { url?: string | undefined },
        response: { setHeader(name: string, value: string): unknown; end(): unknown },
      ) => {
        if (url === '/own') response.setHeader('date', 'mine');
        response.end();
      };
      const url = `http://127.0.0.1:${await listenOnFreePort(createServer(respond))}`;
      const session = connect(`http://127.0.0.1:${await listenOnFreePort(createHttp2Server(respond))}`);
      const dates: unknown[] = [];
      for (const path of ['/', '/own']) {
        dates.push((await fetch(url + path)).headers.get('date'));
        dates.push((await once(session.request({ ':path': path }).resume(), 'response'))[0].date);
      }
      session.destroy();
      const now = 'Tue, 01 Jan 2030 00:00:00 GMT';
      expect(dates).toEqual([now, now, 'mine', 'mine']);
    }, LONG_MAX_HOLD);
  });

  it('show the same values in each run with a seed, a start time and a manual clock', async () => {
    const read = async () => {
      await sleep(1000);
      return [performance.now(), process.hrtime.bigint(), process.uptime()];
    };
    const first = await (await server(START)).inVirtualTime(read);
    expect(await (await server(START)).inVirtualTime(read)).toEqual(first);
  });

  it('advance during a busy loop that computes between its reads of Date.now()', SLOW, async () => {
    const block = Buffer.alloc(1_000_000);
    const rounds = await (await server()).inVirtualTime(() => {
      let count = 0;
      for (const endMs = Date.now() + 20; Date.now() < endMs && count < 10_000; count++)
        crypto.createHash('sha256').update(block).digest();
      return count;
    });
    expect(rounds).toBeLessThan(10_000);
  });
});

describe('spies and fake timers', () => {
  it('return their mocked values inside inVirtualTime() if they were set up before the call', async () => {
    const redis = await server(START);
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(Math, 'random').mockReturnValue(0.5);
    vi.spyOn(crypto, 'randomUUID').mockReturnValue('0-0-0-0-0');
    const now = vi.spyOn(Date, 'now').mockReturnValue(1000);
    const read = () => [Math.random(), crypto.randomUUID(), Date.now()];
    expect(await redis.inVirtualTime(read)).toEqual([0.5, '0-0-0-0-0', 1000]);
    // From here on, the spy only records calls.
    now.mockReset();
    expect(await redis.inVirtualTime(() => Date.now())).toBe(START.startTime.getTime());
    expect(now).toHaveBeenCalled();
  });

  it('do not bring back real time when they restore the original Date inside inVirtualTime()', async () => {
    const [RealDate, { now }] = [Date, Date];
    await (await server(START)).inVirtualTime(async () => {
      const startMs = performance.now();
      Object.assign(globalThis, { Date: Object.assign(RealDate, { now }) });
      Reflect.deleteProperty(performance, 'now');
      await sleep(5000);
      const expected = new Date(START.startTime.getTime() + 5000);
      expect([new Date(), Date.now(), Math.round(performance.now() - startMs)]).toEqual([
        expected,
        +expected,
        5000,
      ]);
    });
    expect([Date === RealDate, Date.now === now]).toEqual([true, true]);
  });

  it('leave the original Date if they are switched off after the call', async () => {
    const RealDate = Date;
    await (await server()).inVirtualTime(() => void vi.useFakeTimers({ toFake: ['Date'] }));
    vi.useRealTimers();
    expect([Date === RealDate, new Date().constructor === RealDate]).toEqual([true, true]);
    expect(Object.getOwnPropertyDescriptor(globalThis, 'Date')).toMatchObject({ writable: true });
  });
});

it("Mocha's timeout stays in real time when a test sets it inside inVirtualTime()", async () => {
  const redis = await server();
  // The package has no types.
  const { default: Mocha } = await import('mocha' as string);
  const mocha = new Mocha({ reporter: class {} });
  mocha.suite.addTest(
    new Mocha.Test('waits a minute', function (this: { timeout(ms: number): void }) {
      return redis.inVirtualTime(() => {
        this.timeout(40_000);
        return sleep(60_000);
      });
    }),
  );
  expect(await new Promise((end) => mocha.run(end))).toBe(0);
});

describe('an HTTP server of the same thread', () => {
  it('handles a request from inside in virtual time, also with a client from before the call', async () => {
    const redis = await server(START);
    const app = client(redis);
    await app.ping();
    const port = await listenOnFreePort(
      createServer((request, response) => {
        request.resume().on('end', async () => {
          await app.set('session', Date.now(), 'EX', 60, 'NX');
          await sleep(5000);
          response.end(`${Date.now() - Number(await app.get('session'))}`);
        });
      }),
    );
    const post = async () => (await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body: '{}' })).text();
    await redis.inVirtualTime(async () => {
      expect(await post()).toBe('5000');
      await sleep(61_000);
      expect(await post()).toBe('5000');
    }, LONG_MAX_HOLD);
  });

  it('stays in virtual time after it has read the body of an HTTP/2 request', async () => {
    await (await server()).inVirtualTime(async () => {
      const listener = createHttp2Server((request, response) => {
        request.resume().on('end', () => setTimeout(() => response.end(), 600_000));
      });
      const session = connect(`http://127.0.0.1:${await listenOnFreePort(listener)}`);
      expect(await measureMs(() => session.request({ ':method': 'POST' }).end('{}').toArray())).toBe(600_000);
      session.destroy();
    }, LONG_MAX_HOLD);
  });
});

const legacyTimers = Object(process.getBuiltinModule('node:timers'));
it.runIf('enroll' in legacyTimers)(
  'a timer of the legacy timers.enroll() fires in virtual time',
  async () => {
    using _ = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const fired = (await server()).inVirtualTime(({ hold }) =>
      hold(
        new Promise((resolve) => {
          const timer = { _onTimeout: () => resolve('fired') };
          legacyTimers.enroll(timer, 1);
          legacyTimers.active(timer);
        }),
      ),
    );
    expect(await fired).toBe('fired');
  },
);

it("next() moves the nodes' clock and Date to the next timer inside inVirtualTime()", async () => {
  const nodes = await server(START);
  await nodes.inVirtualTime(async () => {
    const startMs = Date.now();
    const ms = (await nodes.next()) + (await nodes.next());
    expect(ms).toBeGreaterThan(0);
    expect([Date.now(), nodes.now()]).toEqual([startMs + ms, startMs + ms]);
  });
});
