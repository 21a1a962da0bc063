/** What the note on a timeout says about the clients of the nodes. */
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { expect, it } from 'vitest';
import { startServer } from '../../src/index.js';
import { startStill } from './testkit.js';

async function send(stream: Duplex, ...commands: string[]): Promise<void> {
  for (const command of commands) {
    stream.write(`${command}\r\n`);
    await once(stream, 'data');
  }
}

it('says that no client has connected or sent a command, until one has', async () => {
  await using server = await startServer({ replicas: 1 });
  const note = () => server.parts.calls.describe();
  await server.primary.command('PING');
  expect(note()).toContain(`clients that connected to the nodes at 127.0.0.1:${server.port}: none`);
  const stream = server.connect();
  await server.when(() => server.counters.connections.open === 1);
  expect(note()).toContain(`commands from 1 connection(s) to the nodes at 127.0.0.1:${server.port}: none`);
  await send(stream, 'PING', 'CLIENT MAINT_NOTIFICATIONS ON');
  expect(note()).toBe('pending calls: none\nblocked commands: none');
});

it('says that the nodes expect TLS', async () => {
  await using server = await startServer({ tls: true });
  expect(server.parts.calls.describe()).toContain('clients that connected with TLS to the nodes');
});

it('lists each kind of error reply once, without passwords, until the next reset', async () => {
  await using server = await startServer({ password: 'secret' });
  await send(server.connect(), 'GET a', 'AUTH misspelled', 'get b');
  expect(server.parts.calls.describe().split('\n').slice(2)).toEqual([
    'latest error replies:',
    `  AUTH on ${server.primary.name}: WRONGPASS`,
    `  GET on ${server.primary.name}: NOAUTH Authentication required.`,
  ]);
  await server.reset();
  expect(server.parts.calls.describe()).not.toContain('error replies');
});

it('names a MOVED reply, also in virtual time', async () => {
  const cluster = await startStill({ masters: 3, replicas: 0 });
  const owner = cluster.nodeForKey('a');
  await send(cluster.connect(cluster.masters.find((node) => node !== owner)), 'GET a');
  expect(await cluster.inVirtualTime(() => cluster.parts.calls.describe())).toContain(
    `MOVED 15495 ${owner.name}`,
  );
});
