/** The error about unmatched faults, on a real server. */
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';
import { takeFileErrors } from '../../support/file-errors.js';
import { needs, redisServer } from '../../support/needs.js';

const engine = redisServer();

describe('a real server', needs(engine), () => {
  // The error comes after the test's last callback.
  afterAll(() =>
    expect(takeFileErrors()).toEqual([
      expect.stringMatching(/this fault, .*\n.*: SET",.*\n.*\n +SETEX 'cart' to /),
    ]),
  );

  it('fails the file for the one fault that no command has matched', async () => {
    await using server = await startServer({ engine: engine.path });
    server.inject({ error: 'ERR no' }, { command: 'SET' });
    server.inject({ error: 'ERR no' }, { command: 'GET' });
    const redis = new Redis(server.url);
    await redis.setex('cart', 9, 'book');
    await expect(redis.get('cart').finally(() => redis.disconnect())).rejects.toThrow('no');
  });
});
