import { afterEach, describe, expect, it, vi } from 'vitest';
import { type ServerOptions, startServer } from '../../src/index.js';
import { attachToTest } from '../../src/notes/failure-report.js';
import { RunningTest } from '../../src/runners/running-test.js';

const PAST_MS = 1_600_000_000_000;
const setVariable = (value: string) => vi.stubEnv('REDIS_TEST_CLUSTER_SEED', value);
afterEach(() => void vi.unstubAllEnvs());

async function noteOfFailure(options: ServerOptions): Promise<string> {
  await using one = await startServer(options);
  await using other = await startServer(options);
  const test = new RunningTest();
  for (const server of [one, other]) await attachToTest(test, server);
  return test.fail(false);
}

describe('REDIS_TEST_CLUSTER_SEED', () => {
  it('gives each deployment a different seed, unless it has the option seed', async () => {
    setVariable('77');
    await using one = await startServer();
    await using own = await startServer({ seed: 5 });
    await using other = await startServer();
    // Users keep printed values, so these must not change.
    expect([one.seed, own.seed, other.seed]).toMatchInlineSnapshot(`
      [
        2138318116,
        5,
        3260007693,
      ]
    `);
  });

  it.each([
    ['0', /^[^\n]*whole file.*SEED=0$/],
    [' ', /^[^\n]*SEED=\d+$/],
  ])('is printed once for two strict deployments if it is %j', async (value, note) => {
    setVariable(value);
    expect(await noteOfFailure({ strict: true })).toMatch(note);
  });

  it.each([{ strict: false }, { strict: true, seed: 1 }])('is not printed with %j', async (options) => {
    expect(await noteOfFailure(options)).toBe('');
  });

  it.each(['off', '-1', '1.5', `1-${PAST_MS}`, '1\n2'])('refuses %j', async (value) => {
    setVariable(value);
    await expect(startServer()).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringMatching(/REDIS_TEST_CLUSTER_SEED.* must be a whole number.*got .*$/),
    });
  });

  it('applies its date only inside inVirtualTime(), without changing TTLs, also after a rewind', async () => {
    setVariable(`1-${PAST_MS}-00000000-0`);
    await using server = await startServer({ clock: 'manual' });
    for (const _test of [1, 2]) {
      const realMs = server.now();
      const ttl = () => server.primary.command('PTTL', 'key');
      await server.primary.command('SET', 'key', 'value', 'PX', 5000);
      expect(await server.inVirtualTime(async () => [Date.now(), await ttl()])).toEqual([PAST_MS, 5000]);
      expect([server.now(), await ttl()]).toEqual([realMs, 5000]);
      expect(realMs).toBeGreaterThan(PAST_MS);
      await server.reset({ rewind: true });
    }
  });

  it('does not override the date of the option startTime', async () => {
    setVariable(`1-${PAST_MS}-00000000-0`);
    await using server = await startServer({ clock: 'manual', startTime: 2 * PAST_MS });
    expect(await server.inVirtualTime(() => Date.now())).toBe(2 * PAST_MS);
  });
});
