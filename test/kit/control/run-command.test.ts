/** Redirects that a command of the HTTP API or of the command line follows. */
import { expect, it } from 'vitest';
import { keyForSlot } from '../../../src/index.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import { startWithManualClock } from '../components/testkit.js';

const key = keyForSlot(0);

async function start(options: Parameters<typeof startWithManualClock>[0] = {}) {
  const cluster = await startWithManualClock(options);
  const [owner, other] = [cluster.nodeForSlot(0), cluster.nodeForSlot(16_383)];
  const session = new ApiSession(cluster);
  const on =
    (node: { readonly name: string }) =>
    (...args: string[]) =>
      session.call('command', { node: node.name, args, follow: true });
  return { cluster, owner, other, onOwner: on(owner), onOther: on(other) };
}

it('a command with follow: true follows no MOVED inside MULTI, but does after EXEC', async () => {
  const { owner, onOther } = await start();
  await onOther('MULTI');
  await expect(onOther('SET', key, 'inside')).rejects.toThrow(`MOVED 0 ${owner.name}`);
  await expect(onOther('EXEC')).rejects.toThrow('EXECABORT');
  expect(await owner.command('GET', key)).toBeNull();
  await onOther('SET', key, 'outside');
  expect(await owner.command('GET', key)).toBe('outside');
});

it('a command with follow: true follows no ASK inside a MULTI that node.command() has opened', async () => {
  const { cluster, owner, other, onOwner } = await start();
  await cluster.migrateSlot({ slot: 0, to: other, pauseAt: 'migrating' });
  await owner.command('MULTI');
  await expect(onOwner('SET', key, 'inside')).rejects.toThrow(`ASK 0 ${other.name}`);
  expect(await other.command('DBSIZE')).toBe(0);
});

it('an EXEC with follow: true returns MOVED if its slot has moved, and does not follow it', async () => {
  const { cluster, other, onOwner } = await start();
  await onOwner('MULTI');
  await onOwner('SET', key, 'inside');
  await cluster.migrateSlot({ slot: 0, to: other });
  await expect(onOwner('exec')).rejects.toThrow(`MOVED 0 ${other.name}`);
});

it('a command with follow: true follows MOVED again once a closed connection has ended the transaction', async () => {
  const { other, onOther } = await start();
  await onOther('MULTI');
  other.forgetConnection();
  expect(await onOther('SET', key, 'outside')).toBe('OK');
});

it('a command with follow: true keeps its database through MOVED and ASK, and leaves no connection', async () => {
  const { cluster, owner, onOther } = await start({
    version: 'valkey-9.0',
    config: { 'cluster-databases': 16 },
  });
  const target = cluster.nodeForSlot(8000);
  await cluster.migrateSlot({ slot: 0, to: target, pauseAt: 'migrating' });
  await owner.command('MULTI');
  await onOther('SELECT', '2');
  expect(await onOther('SET', key, 'two')).toBe('OK');
  expect(await target.command('INFO', 'keyspace')).toMatch(/^# Keyspace\s+db2:keys=1,\S+\s+$/);
  expect(await target.command('CLIENT', 'LIST')).not.toContain('db=2');
});

it('a WATCH with follow: true returns MOVED, because it would end with the connection of the redirect', async () => {
  const { owner, onOther } = await start();
  await expect(onOther('WATCH', key)).rejects.toThrow(`MOVED 0 ${owner.name}`);
});
