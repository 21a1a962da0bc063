/** What a standalone server does on built-in nodes and on real servers alike. */
import { expect, it } from 'vitest';
import type { ServerOptions } from '../../../../src/index.js';
import { isListening } from '../../components/testkit.js';
import { clientOf, startTestServer } from './standalone.js';

export function defineServerTests(backend: () => ServerOptions): void {
  const start = (options: ServerOptions = {}) => startTestServer({ ...backend(), ...options });

  it('a standalone server serves keys of any slots and databases, and expires them at advance()', async () => {
    const server = await start({ hazards: true });
    const redis = clientOf(server);
    expect(server.url).toBe(`redis://127.0.0.1:${server.nodes[0]?.port}`);
    await redis.multi().set('a', 1, 'EX', 3600).set('b', 2).exec();
    await server.advance('61m');
    expect(await redis.mget('a', 'b')).toEqual([null, '2']);
    expect(await redis.select(15)).toBe('OK');
    expect(server.clusterHazards().map(({ command }) => command)).toEqual(['EXEC', 'MGET', 'SELECT']);
  });

  it('a standalone server keeps its URL in a failover, while open connections get READONLY', async () => {
    const server = await start({ replicas: 2 });
    const { url, primary, replicas } = server;
    const old = clientOf(server);
    await old.set('a', 1);
    const { promoted, demoted } = await server.failover({ to: replicas[1]! });
    expect([server.url, server.primary, promoted, demoted]).toEqual([url, replicas[1], replicas[1], primary]);
    await expect(old.set('a', 5)).rejects.toThrow('READONLY');
    expect(await clientOf(server).incr('a')).toBe(2);
    await server.waitFor('ok');
    for (const node of server.nodes) expect(await node.command('GET', 'a')).toBe('2');
  });

  it.each(['partition', 'pause'])(
    'the old primary still accepts a write after a failover during a %s',
    async (fault) => {
      const server = await start({ replicas: 1, config: { 'repl-diskless-sync-delay': 0 } });
      const old = clientOf(server);
      await old.ping();
      if (fault === 'pause') server.primary.pause();
      else server.isolate(server.primary);
      const { demoted } = await server.failover({ mode: 'force' });
      const late = old.set('a', 'late');
      demoted.resume();
      expect(await late).toBe('OK');
      server.heal();
      await server.waitFor('ok');
      expect(await server.primary.command('GET', 'a')).toBeNull();
    },
  );

  it("restart({ data: 'kept' }) keeps unsaved data once, and a later restart() loads only what the node has saved", async () => {
    const { primary } = await start({});
    const afterRestart = async (options = {}) => {
      await primary.restart(options);
      return primary.command('GET', 'a');
    };
    await primary.command('SET', 'a', 'unsaved');
    expect([await afterRestart({ data: 'kept' }), await afterRestart()]).toEqual(['unsaved', null]);
    await primary.command('SET', 'a', 'saved');
    await primary.command('SAVE');
    await primary.command('SET', 'a', 'unsaved');
    await primary.kill();
    expect([await afterRestart({ data: 'kept' }), await afterRestart()]).toEqual(['unsaved', 'saved']);
  });

  it("restart() keeps a node's current role, and reset() restores the original roles", async () => {
    const server = await start({ replicas: 1, config: { requirepass: 'secret', masterauth: 'secret' } });
    await server.primary.command('SET', 'a', 1);
    await server.waitFor('in-sync');
    const { promoted, demoted } = await server.failover({ mode: 'crash' });
    expect(demoted.state).toBe('stopped');
    await promoted.restart({ data: 'kept' });
    await demoted.restart();
    await server.waitFor('ok');
    expect([promoted.role, demoted.master, await demoted.command('GET', 'a')]).toEqual([
      'master',
      promoted,
      '1',
    ]);
    await server.reset();
    expect([server.primary, promoted.master, server.problem('ok')]).toEqual([demoted, demoted, null]);
    expect(await clientOf(server, { password: 'secret' }).incr('a')).toBe(1);
  });

  it('a standalone server speaks TLS at the primary endpoint', async () => {
    const server = await start({ replicas: 1, tls: true });
    expect(server.url).toBe(`rediss://127.0.0.1:${server.port}`);
    await server.failover();
    expect(await clientOf(server, { tls: { ca: server.tls?.ca } }).set('a', 1)).toBe('OK');
  });

  it("waitFor('in-sync') returns once a lagging replica has every write, although pings are still in flight", async () => {
    const server = await start({ replicas: 1, config: { 'repl-ping-replica-period': 1 } });
    const [replica] = server.replicas;
    replica!.lag('2500ms');
    await server.primary.command('SET', 'a', 1);
    await server.waitFor('in-sync', { timeout: '15s' });
    expect(await replica!.command('GET', 'a')).toBe('1');
  });

  it('restore() brings the data back after reset(), while clients stay connected', async () => {
    const server = await start({ replicas: 1 });
    const redis = clientOf(server);
    await redis.mset('a', 1, 'b', 2);
    const saved = await server.snapshot();
    await server.reset();
    expect(await redis.dbsize()).toBe(0);
    await server.restore(saved);
    expect(await redis.mget('a', 'b')).toEqual(['1', '2']);
  });

  it('the primary endpoint refuses connections exactly while the primary does', async () => {
    const server = await start({ replicas: 1 });
    const endings = [
      () => server.primary.restart(),
      () => server.failover({ mode: 'force' }),
      () => server.reset(),
    ];
    for (const end of endings) {
      await server.waitFor('ok');
      await server.primary.kill();
      expect(await isListening(server.port)).toBe(false);
      await end();
      expect(await isListening(server.port)).toBe(true);
      for (const node of server.nodes) if (node.state === 'stopped') await node.restart();
    }
    const fault = server.primary.refuseConnections();
    expect(await isListening(server.port)).toBe(false);
    fault.dispose();
    expect(await isListening(server.port)).toBe(true);
    await server.stop();
    expect(await isListening(server.port)).toBe(false);
  });

  it('inject() and refuseConnections() affect clients of the primary endpoint', async () => {
    const server = await start({ replicas: 1 });
    server.inject({ error: 'LOADING' }, { command: 'GET' });
    await expect(clientOf(server).get('a')).rejects.toThrow('LOADING');
    expect([server.primary.connectionCount, server.counters.commands('GET')]).toEqual([1, 1]);
    server.primary.refuseConnections();
    await expect(clientOf(server).ping()).rejects.toThrow('closed');
  });
}
