import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { explore } from '../../src/index.js';
import { SLOW } from '../support/slow.js';
import { sleep } from '../virtual-time/helpers.js';
import { connect } from './programs/program.js';
import { failureOf, scenarioOf, virtual } from './support.js';

it('does not call a lost reply late', SLOW, async () => {
  const options = { retryStrategy: () => 2000, commandTimeout: 1000 };
  const scenario = scenarioOf((redis) => redis.get('a'), undefined, options);
  const { findings } = await failureOf(explore(virtual('lost-reply'), scenario));
  expect(findings).toMatchObject([{ title: 'GET a timed out, and the error reached the caller' }]);
});

it('does not blame a client for a retry that it had no time for', SLOW, async () => {
  const { findings } = await failureOf(
    explore(virtual('lost-request'), async ({ server, withFaults, defer }) => {
      const [writer, reader] = [new Redis(server.url), new Redis(server.url)];
      for (const redis of [writer, reader]) {
        defer(() => redis.disconnect());
        await redis.ping();
      }
      const read = async () => {
        await sleep(10);
        assert.equal(await reader.get('a'), '1');
      };
      await withFaults(() => Promise.all([writer.set('a', 1), read()]));
    }),
  );
  expect(findings).toMatchObject([
    { title: 'The scenario failed before the client of SET a 1 had reconnected' },
  ]);
});

it.each(['inside', 'after'])(
  'blames the $ of an XREAD that is sent again %s withFaults()',
  SLOW,
  async (when) => {
    const { findings } = await failureOf(
      explore(virtual('lost-reply'), async (context) => {
        const [reader, writer] = [await connect(context), await connect(context)];
        const { read } = await context.withFaults(async () => {
          const read = reader.xread('BLOCK', 1000, 'STREAMS', 'events', '$');
          await sleep(10);
          await writer.xadd('events', '*', 'a', 1);
          if (when === 'inside') await read;
          return { read };
        });
        assert.notEqual(await read, null);
      }),
    );
    expect(findings).toMatchObject([{ cause: 'lost-message', remedy: expect.stringContaining('fixed id') }]);
    expect(findings[0]?.story.join()).toMatch(/the client sends .* again/);
  },
);
