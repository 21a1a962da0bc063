/** What a rollback does with the writes of suite hooks. package/next-test draws further files, for every runner. */

import { connect } from 'node:net';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { useCluster, useServer } from '../../src/hooks/vitest.js';
import { IN_ORDER } from '../support/in-order.js';

const options = { betweenTests: 'rollback', virtualTime: true } as const;

describe.each([true, false])(
  'a rollback with virtualTime: %s, in a later describe block',
  IN_ORDER,
  (virtualTime) => {
    const server = useServer({ ...options, virtualTime });
    const run = (...words: string[]) => server.primary.command(...words);
    let kept: Redis;
    beforeAll(async () => {
      kept = new Redis(server.url).on('error', () => undefined);
      await kept.ping();
      return () => kept.disconnect();
    });

    describe.for(['admin', 'guest', 'clerk'])('whose beforeAll stores the role %s', (role) => {
      beforeAll(async () => {
        expect(await run('KEYS', '*')).toEqual([]);
        void kept.rpush('roles', role);
        const application = new Redis(server.url).on('error', () => undefined);
        setTimeout(() => application.incr('starts'), 5);
        return async () => {
          await application.del('starts');
          application.disconnect();
        };
      });
      afterAll(async () => {
        expect(await run('XGROUP', 'DESTROY', 'orders', 'billing')).toBe(1);
        void kept.del('roles');
      });

      it.for([1, 2])("restores only the data of that block's beforeAll, in test %i", async () => {
        expect([await run('LPOP', 'roles', '9'), await run('INCR', 'starts')]).toEqual([[role], 2]);
        await run('XGROUP', 'CREATE', 'orders', 'billing', '$', 'MKSTREAM');
        await server.primary.kill();
      });
    });
  },
);

describe('the commands of an afterAll hook', IN_ORDER, () => {
  const cluster = useCluster(3, 1, { ...options, version: '8.8', modules: true });
  const run = (...words: string[]) => cluster.nodeForKey('a').command(...words);
  let sha = '';
  beforeAll(async () => {
    await run('FT.CREATE', 'books', 'SCHEMA', 'title', 'TEXT');
    await run('ACL', 'SETUSER', 'clerk');
    await run('RPUSH', '{a}jobs', 'mail');
  });

  describe('when the hook follows a failover', () => {
    afterAll(async () => {
      await run('EVALSHA', sha, '1', 'a');
      await run('MULTI');
      await run('INCR', 'a');
      expect(await run('EXEC')).toEqual([102]);
      expect(await run('BLPOP', '{a}jobs', '1')).toBeNull();
      await run('ACL', 'DELUSER', 'clerk');
      await run('FT.DROPINDEX', 'books');
    });
    it("run on the test's data", async () => {
      await cluster.failover(cluster.nodeForKey('a'));
      await run('SET', 'a', '100');
      expect(await run('DEL', '{a}jobs')).toBe(1);
      sha = String(
        await run('SCRIPT', 'LOAD', "redis.call('SET', KEYS[1], (redis.call('GET', KEYS[1]) or 0) + 1)"),
      );
    });
  });

  it.for([1, 2])('are replayed once on the data that the rollback restores (test %i)', async () => {
    expect(await run('GET', 'a')).toBe('2');
    expect(await run('LLEN', '{a}jobs')).toBe(1);
    expect(await run('ACL', 'USERS')).toEqual(['default']);
    for (const master of cluster.masters) expect(await master.command('FT._LIST')).toEqual([]);
    await cluster.failover(cluster.nodeForKey('a'), { mode: 'crash' });
    expect(await run('GET', 'a')).toBe('2');
  });
});

describe('the keys of setData()', IN_ORDER, () => {
  const cluster = useCluster(3, 1, options);
  beforeAll(() => cluster.setData({ cart: ['book'], visits: 1 }));

  describe('in a test', () => {
    afterAll(() => cluster.setData({ tags: new Set(['new']), visits: 2 }));
    it.for([1, 2])('are rolled back, in test %i', async () => {
      expect(await cluster.getData()).toEqual({ cart: ['book'], visits: '1' });
      await cluster.setData({ cart: { other: 'type' }, added: 1 });
    });
  });

  it('survive a rollback if a suite hook has written them', async () => {
    expect(await cluster.getData()).toEqual({ cart: ['book'], tags: new Set(['new']), visits: '2' });
  });
});

describe('the writes of a background worker between describe blocks', () => {
  const server = useServer(options);
  beforeAll(async () => {
    const redis = new Redis(server.url).on('error', () => undefined);
    await redis.ping();
    const timer = setInterval(() => redis.incr('ticks').catch(() => undefined), 17);
    return () => {
      clearInterval(timer);
      redis.disconnect();
    };
  });
  const seen: number[] = [];

  describe.for([1, 2, 3, 4])('block %i', () => {
    beforeAll(() => undefined);
    afterAll(() => undefined);
    it('are not in the data that the rollback restores', async () => {
      seen.push(Number(await server.primary.command('GET', 'ticks')));
      expect(seen.at(-1)).toBe(seen[0]);
      await server.advance('1s');
    });
  });
});

describe.each([true, false])(
  'with virtualTime: %s, a job queued by the last test of a describe block',
  (virtualTime) => {
    const server = useServer({ ...options, virtualTime });
    beforeAll(async () => {
      const redis = new Redis(server.url);
      const work = async () => {
        while (await redis.blpop('jobs', 0)) for (let step = 0; step < 5; step++) await redis.incr('steps');
      };
      work().catch(() => undefined);
      await server.whenBlocked();
      return () => redis.disconnect();
    });

    describe.for([1, 2, 3])('block %i', () => {
      afterAll(() => server.primary.command('DEL', 'other'));
      it("leaves none of the worker's writes in the next block's data", async () => {
        expect(await server.primary.command('GET', 'steps')).toBeNull();
        await server.primary.command('RPUSH', 'jobs', 'mail');
      });
    });
  },
);

describe.for([true, false])('with strict: %s', IN_ORDER, (strict) => {
  // The rollback rightly warns that it restarts the server which a hook has stopped.
  beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined));
  const server = useServer({ ...options, strict });
  it('the first test has no data', async () => expect(await server.primary.command('DBSIZE')).toBe(0));

  describe('a later hook that writes and then stops the server', () => {
    beforeAll(async () => {
      await server.primary.command('SET', 'role', 'guest');
      await server.primary.kill();
    });
    it('keeps its write for the test', async () =>
      expect(await server.primary.command('GET', 'role')).toBe('guest'));
  });
});

describe.each(['a client that polls', 'a silent socket'])('a rollback beside %s', IN_ORDER, (neighbour) => {
  const server = useServer(options);
  beforeAll(() => {
    const socket = connect(server.port, server.host).resume();
    const timer = setInterval(() => neighbour.endsWith('polls') && socket.write('LPOP jobs\r\n'), 10);
    return () => {
      clearInterval(timer);
      socket.destroy();
    };
  });
  it('the first test has no data', async () => expect(await server.primary.command('DBSIZE')).toBe(0));

  describe('a block whose hook opens no connection', () => {
    let hookEndMs = 0;
    beforeAll(async () => {
      await server.primary.command('SET', 'role', 'guest');
      hookEndMs = Date.now();
    });
    it('starts its test after about 30 ms of virtual time', () =>
      expect(Date.now() - hookEndMs).toBeLessThan(50));
  });

  describe.for([0, 15])('a describe block whose client connects after %i ms', (delayMs) => {
    beforeAll(async () => {
      await server.primary.command('DEL', 'steps');
      const redis = new Redis(server.url, { lazyConnect: delayMs > 0 });
      for (const step of [0, 1, 2, 3]) setTimeout(() => redis.incr('steps'), delayMs + 50 * step);
      return () => redis.disconnect();
    });
    it("starts its test only after that client's first writes", async () =>
      expect(await server.primary.command('GET', 'steps')).toBe('4'));
  });
});
