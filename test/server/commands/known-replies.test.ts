/** The main commands of the groups that otherwise only parity tests check. A real server confirms the expected replies. */
import { describe, expect, it } from 'vitest';
import { startWithManualClock } from '../../kit/components/testkit.js';
import { needs, redisServer } from '../../support/needs.js';
import { type Reply, startRealRedis } from '../../support/real-redis.js';

const GROUPS: Record<string, [command: string, reply: Reply][]> = {
  lists: [
    ['RPUSH k a b c b', 4],
    ['LPUSH k z', 5],
    ['LINSERT k AFTER a x', 6],
    ['LPOS k b COUNT 0', [3, 5]],
    ['LREM k -1 b', 1],
    ['LSET k 0 y', 'OK'],
    ['LMOVE k {k}2 RIGHT LEFT', 'c'],
    ['LTRIM k 0 2', 'OK'],
    ['LRANGE k 0 -1', ['y', 'a', 'x']],
    ['LMPOP 2 {k}3 {k}2 LEFT', ['{k}2', ['c']]],
  ],
  sets: [
    ['SADD k 1 2 3 3', 3],
    ['SADD {k}2 3 4', 2],
    ['SINTER k {k}2', ['3']],
    ['SDIFF {k}2 k', ['4']],
    ['SUNIONSTORE {k}3 k {k}2', 4],
    ['SMOVE k {k}2 1', 1],
    ['SMISMEMBER k 1 2', [0, 1]],
    ['SREM k 2 9', 1],
    ['SPOP k', '3'],
    ['EXISTS k', 0],
  ],
  bitmaps: [
    ['SETBIT k 7 1', 0],
    ['GETBIT k 7', 1],
    ['BITPOS k 1', 7],
    ['BITOP NOT {k}2 k', 1],
    ['BITCOUNT {k}2', 7],
    ['BITFIELD k GET u8 0 OVERFLOW SAT INCRBY u8 0 300', [1, 255]],
  ],
  HyperLogLog: [
    ['PFADD k a b c', 1],
    ['PFADD k a', 0],
    ['PFADD {k}2 c d', 1],
    ['PFMERGE k {k}2', 'OK'],
    ['PFCOUNT k', 4],
  ],
  SORT: [
    ['RPUSH k 2 10 1', 3],
    ['SORT k', ['1', '2', '10']],
    ['SORT_RO k ALPHA DESC LIMIT 0 2', ['2', '10']],
    ['SORT k STORE {k}2', 3],
  ],
};

describe.each(Object.entries(GROUPS))('%s', (_, steps) => {
  async function check(server: { command(name: string, ...args: string[]): Promise<unknown> }) {
    for (const [command, reply] of steps) {
      const [name = '', ...args] = command.split(' ');
      expect(await server.command(name, ...args), command).toEqual(reply);
    }
  }

  it('a built-in node returns the expected replies', async () => {
    const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
    await check(cluster.nodeForKey('k'));
  });

  it('a real server returns the expected replies', needs(redisServer()), async () => {
    await using real = await startRealRedis();
    await check(real);
  });
});
