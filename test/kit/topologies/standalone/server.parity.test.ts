import { describe, expect, it } from 'vitest';
import { startServer } from '../../../../src/index.js';
import { needs, redisServer } from '../../../support/needs.js';
import { defineServerTests } from './on-every-backend.js';

const engine = redisServer();

describe('pointHostname() on an engine', needs(engine), () => {
  it('is refused, because real servers ask the real DNS', async () => {
    await using server = await startServer({ engine: engine.path });
    expect(() => server.pointHostname('redis.test', server.primary)).toThrow('They ask the real DNS');
  });
});

describe('startServer() on an engine', needs(engine), () =>
  defineServerTests(() => ({ engine: engine.path, clock: 'flowing' })),
);
