/** The ways to set the option `strict`. */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { parseStartArguments } from '../../../src/cli/start-arguments.js';
import { startCluster, startSentinel, startServer } from '../../../src/index.js';
import { resolveClusterOptions } from '../../../src/kit/start/cluster-options.js';
import { parseRunArguments } from '../../../src/run/launcher/arguments.js';

afterEach(() => void vi.unstubAllEnvs());

describe('the option strict', () => {
  it.each([startServer, startCluster, startSentinel])('is taken by $name', async (start) => {
    await using handle = await start({ strict: false, replicas: 0 });
    expect(handle.kit.startContext.strict).toBe(false);
  });

  it.each([
    ['', {}, true],
    ['0', {}, false],
    ['0', { strict: 'latest' as const }, true],
    ['latest', {}, true],
    ['0', { strict: true }, true],
    ['1', {}, true],
    ['1', { strict: false }, false],
  ])(
    'with REDIS_TEST_CLUSTER_STRICT="%s" and the options %j is %s, also in the line that repeats the run',
    async (text, options, isOn) => {
      vi.stubEnv('REDIS_TEST_CLUSTER_STRICT', text);
      await using server = await startServer(options);
      expect(server.kit.startContext.strict).toBe(isOn);
      expect(server.kit.events.repeatLine.includes('strict: false')).toBe(!isOn);
    },
  );

  it("refuses any string other than 'latest'", async () => {
    await expect(startServer({ strict: 'newest' as never })).rejects.toThrow(
      /strict.*true or false, or 'latest'/,
    );
  });

  it.each([
    ['--strict', true],
    ['--strict false', false],
    ['--no-strict', false],
    ['--strict=latest', 'latest'],
    ['--strict=Latest', 'latest'],
  ])('reads the flag %s as %s in the commands start and run', (line, strict) => {
    expect(parseStartArguments([...line.split(' '), '3']).cluster).toEqual({ strict, masters: 3 });
    expect(parseRunArguments([...line.split(' '), '--', 'node']).strict).toBe(strict);
  });

  it('refuses a value of REDIS_TEST_CLUSTER_STRICT that means neither on nor off', async () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_STRICT', 'ture');
    await expect(startServer()).rejects.toThrow(/REDIS_TEST_CLUSTER_STRICT.* must be 1 or 0/);
  });

  it('is accepted with an engine', () => {
    expect(resolveClusterOptions({ strict: true, engine: 'redis-server' }, () => 1).strict).toBe(true);
  });

  it('is a flag of the command start', () => {
    expect(parseStartArguments(['--strict', '3']).cluster).toEqual({ strict: true, masters: 3 });
  });
});
