/** The hint is printed once per process, so this file needs its own state. */
import { expect, it, vi } from 'vitest';
import { startServer } from '../../../src/index.js';

it('prints the hint for a module command that a script calls', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  await using server = await startServer({ version: '8.8' });
  await expect(server.primary.command('EVAL', "return redis.call('FT._LIST')", 0)).rejects.toThrow(
    'Unknown Redis command',
  );
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining("FT._LIST belongs to the module 'search'"), 'RedisTestClusterWarning'],
  ]);
  expect(warn.mock.calls[0]?.[0]).toMatch(/redis-memory-server.*--loadmodule/);
  warn.mockRestore();
});
