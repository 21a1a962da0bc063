/** What the note on a timeout says about the clients of the nodes. */
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { expect, it } from 'vitest';
import { startSentinel, startServer } from '../../../src/index.js';
import { startWithManualClock } from './testkit.js';

async function send(stream: Duplex, ...commands: string[]): Promise<void> {
  for (const command of commands) {
    stream.write(`${command}\r\n`);
    await once(stream, 'data');
  }
}

it('the note on a timed-out test says that no client has connected or sent a command, until one has', async () => {
  await using server = await startServer({ replicas: 1 });
  const note = () => server.kit.calls.describe();
  await server.primary.command('PING');
  expect(note()).toContain(`clients that connected to the nodes at 127.0.0.1:${server.port}: none`);
  const stream = server.connect();
  await server.when(() => server.counters.connections.open === 1);
  expect(note()).toContain(`commands from 1 connection(s) to the nodes at 127.0.0.1:${server.port}: none`);
  await send(stream, 'PING', 'CLIENT MAINT_NOTIFICATIONS ON');
  expect(note()).toBe('pending calls: none\nblocked commands: none');
});

it('the note on a timed-out test says that the nodes expect TLS', async () => {
  await using server = await startServer({ tls: true });
  expect(server.kit.calls.describe()).toContain('clients that connected with TLS to the nodes');
});

it('the note on a timed-out test lists each kind of error reply once, without passwords, until the next reset', async () => {
  await using server = await startServer({ password: 'secret' });
  await send(server.connect(), 'GET a', 'AUTH misspelled', 'get b');
  expect(server.kit.calls.describe().split('\n').slice(2)).toEqual([
    'latest error replies:',
    `  AUTH on ${server.primary.name}: WRONGPASS`,
    `  GET on ${server.primary.name}: NOAUTH Authentication required.`,
  ]);
  await server.reset();
  expect(server.kit.calls.describe()).not.toContain('error replies');
});

it('the note on a timed-out test lists stopped nodes and active faults', async () => {
  await using server = await startServer({ replicas: 1 });
  const { description } = server.inject({ error: 'ERR broken' });
  await server.primary.kill();
  const note = server.kit.calls.describe();
  expect(note).toContain(`faults:\n  ${description}\n`);
  expect(note.split('\n').slice(-2)).toEqual(['stopped nodes:', `  ${server.primary.name}`]);
});

it.for(['kill', 'pause', 'isolate'] as const)(
  'the note on a timed-out test names nodeTimeout from %s() of a master until its replica is promoted',
  async (how) => {
    const cluster = await startWithManualClock({ masters: 3, replicas: 1, nodeTimeout: 3000 });
    const master = cluster.nodeForKey('a');
    await (how === 'isolate' ? cluster.isolate(master) : master[how]());
    expect(cluster.kit.calls.describe()).toMatch(/nodeTimeout of 3000 ms\. .* nodeTimeout: 2000\.$/);
    await cluster.waitFor({ event: 'promoted' });
    expect(cluster.kit.calls.describe()).not.toContain('nodeTimeout');
  },
);

it.for([
  ['is short', { masters: 3, nodeTimeout: 2000 }],
  ['cannot bring a majority', { masters: 2, nodeTimeout: 15_000 }],
] as const)('the note on a timed-out test does not name a nodeTimeout that %s', async ([, options]) => {
  const cluster = await startWithManualClock({ replicas: 1, ...options });
  await cluster.nodeForKey('a').kill();
  expect(cluster.kit.calls.describe()).not.toContain('nodeTimeout');
});

it('the note on a timed-out test names downAfter during the failover of a Sentinel group', async () => {
  await using group = await startSentinel({ clock: 'manual', downAfter: 30_000 });
  await group.primary.kill();
  expect(group.kit.calls.describe()).toContain('downAfter: 2000');
});

it.for([
  ['1h', false, true],
  ['1h', true, false],
  ['2m', false, false],
] as const)(
  "during advance('%s', { suspend: %s }), the note on a timeout advises suspend: %s",
  async ([duration, suspend, isNamed]) => {
    await using server = await startServer();
    await server.inVirtualTime(async () => {
      const advancing = server.advance(duration, { suspend });
      await server.advance('90s');
      expect(server.kit.calls.describe().includes('{ suspend: true }')).toBe(isNamed);
      await advancing;
    });
  },
);

it('the note on a timed-out test names a MOVED reply, also in virtual time', async () => {
  const cluster = await startWithManualClock({ masters: 3, replicas: 0 });
  const owner = cluster.nodeForKey('a');
  await send(cluster.connect(cluster.masters.find((node) => node !== owner)), 'GET a');
  expect(await cluster.inVirtualTime(() => cluster.kit.calls.describe())).toContain(
    `MOVED 15495 ${owner.name}`,
  );
});
