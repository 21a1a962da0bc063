import { expect, it, onTestFinished, vi } from 'vitest';
import { cluster, server } from './helpers.js';

function pollOrders(wake: (value: unknown) => void): void {
  setTimeout(wake, 10);
}

function pollStock(wake: (value: unknown) => void): void {
  setTimeout(wake, 10);
}

async function repeat(poll: typeof pollOrders, count: number, signal?: AbortSignal): Promise<void> {
  for (let done = 0; done < count && signal?.aborted !== true; done++) await new Promise(poll);
}

/** The functions that the error of a hang names for its pending timers. */
async function pendingIn(action: (signal: AbortSignal) => Promise<unknown>): Promise<unknown> {
  const [redis, loops] = [await server(), new AbortController()];
  const error = await redis.inVirtualTime(() => action(loops.signal), { timeout: 2005 }).catch(String);
  loops.abort();
  return String(error).match(/(?<=set at )poll\w+/g);
}

it('virtual time captures few stacks for a loop of sleeps, also after a start that has failed', async () => {
  const config = { user: 'default on nopass ~* +@all -psync -sync' };
  await expect(cluster({ config })).rejects.toMatchObject({ code: 'START_FAILED' });
  await (await server()).inVirtualTime(async () => {
    const captures = vi.spyOn(Error, 'captureStackTrace');
    onTestFinished(() => captures.mockRestore());
    await repeat(pollOrders, 500);
    expect(captures.mock.calls.length).toBeLessThan(50);
  });
});

it('the list of pending timers names the loop that hangs, and not an earlier one with the same delay', async () => {
  const names = await pendingIn((signal) =>
    repeat(pollOrders, 100).then(() => repeat(pollStock, 1000, signal)),
  );
  expect(names).toEqual(['pollStock']);
});

it('the list of pending timers names both of two loops with the same delay', async () => {
  const names = await pendingIn((signal) =>
    Promise.all([repeat(pollOrders, 1000, signal), repeat(pollStock, 1000, signal)]),
  );
  expect(names).toEqual(['pollOrders', 'pollStock']);
});
