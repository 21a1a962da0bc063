/** When a blocking command times out while the clock runs with real time. */
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../src/index.js';
import { clientDeadlines } from '../../../src/kit/components/time/client-deadlines.js';

async function blockedServer(...command: (string | number)[]) {
  const server = await startServer();
  onTestFinished(() => server.stop());
  const reply = server.primary.command(...command);
  return { server, reply, deadlines: () => clientDeadlines(server.kit) };
}

it.for([
  ['BLPOP', 'jobs', 60],
  ['XREAD', 'BLOCK', 60_000, 'STREAMS', 'events', '$'],
  ['WAIT', 1, 60_000],
])(
  "%s times out after its deadline, as on Redis, so a client's timer of that length wins",
  async (command) => {
    const { server, reply, deadlines } = await blockedServer(...command);
    const [deadlineMs] = deadlines() as [number];
    // Real time and `run` move the clock in this way.
    server.kit.clockController.jumpTo(deadlineMs + 1);
    expect(deadlines()).toEqual([deadlineMs]);
    server.kit.clockController.jumpTo(deadlineMs + 100);
    expect(deadlines()).toEqual([]);
    expect(await reply).toBe(command[0] === 'WAIT' ? 0 : null);
  },
);

it('advance() by the timeout ends a blocking command', async () => {
  const { server, reply, deadlines } = await blockedServer('BLPOP', 'jobs', 60);
  await server.advance('1m');
  expect(deadlines()).toEqual([]);
  expect(await reply).toBeNull();
});
