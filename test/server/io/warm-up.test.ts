import { expect, it, vi } from 'vitest';
import { startServer } from '../../../src/index.js';
import { warmUpFully } from '../../../src/server/io/warm-up.js';
import type { NodeProcess } from '../../../src/server/virtual-network/node-process.js';

it("the warm-up of a node's code leaves no trace in its data, scripts or statistics", async () => {
  await using server = await startServer({ clock: 'manual' });
  const { primary } = server;
  const luaMemory = async () =>
    /used_memory_lua:\d+/.exec(String(await primary.command('INFO', 'memory')))?.[0];
  const before = await luaMemory();

  warmUpFully(primary.version, [(primary.backendNode as unknown as NodeProcess).node]);

  expect(before).toBeDefined();
  expect(await luaMemory()).toBe(before);
  expect(await primary.command('DBSIZE')).toBe(0);
  expect(await primary.command('FUNCTION', 'LIST')).toEqual([]);
  expect(await primary.command('INFO', 'commandstats')).not.toContain('eval');
  expect(await primary.command('EVAL', 'return 7', 0)).toBe(7);
  expect(await luaMemory()).not.toBe(before);
});

it('a failure to preload code for a command does not fail the request', async () => {
  await using server = await startServer();
  const { scripting } = (server.primary.backendNode as unknown as NodeProcess).node;
  const warmUp = vi.spyOn(scripting!, 'warmUp').mockImplementation(() => {
    throw new Error('cannot load');
  });
  expect(await server.primary.command('EVAL', 'return 7', 0)).toBe(7);
  expect(warmUp).toHaveBeenCalled();
});
