import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Server } from '../../src/index.js';
import { client, server, sleep } from '../interception/virtual-time/helpers.js';

function named(handle: Server, name: string): string {
  const { dnsTable } = handle.kit;
  const address = '127.77.0.1';
  dnsTable.setRecord(name, () => ({ address }));
  dnsTable.setRoute(address, (port) =>
    port === 7000 ? handle.primary : port === 7001 ? 'swallowed' : 'refused',
  );
  return address;
}

async function errorOf(port: number, host: string): Promise<Error> {
  return (await once(net.connect(port, host), 'error'))[0];
}

describe('hostnames of nodes inside inVirtualTime()', () => {
  it('resolve to their node for clients and for DNS lookups', async () => {
    const handle = await server();
    const address = named(handle, 'cache.test');
    await handle.inVirtualTime(async () => {
      const redis = client({ host: 'Cache.test.', port: 7000 });
      await redis.set('key', 'value');
      expect(redis.stream).toMatchObject({ remoteAddress: address, remotePort: 7000 });
      expect(await dns.promises.lookup('cache.test', { all: true })).toEqual([{ address, family: 4 }]);
      expect(await new Promise((done) => dns.lookup('cache.test', (...all) => done(all)))).toEqual([
        null,
        address,
        4,
      ]);
      await expect(dns.promises.lookup('cache.test', 6)).rejects.toMatchObject({ code: 'ENOTFOUND' });
    });
    expect(await handle.primary.command('GET', 'key')).toBe('value');
  });

  it('give ENOTFOUND, ECONNREFUSED and hanging connections as a real network does', async () => {
    const handle = await server();
    const address = named(handle, 'cache.test');
    handle.kit.dnsTable.setRecord('gone.test', () => ({ error: 'ENOTFOUND' }));
    handle.kit.dnsTable.setRecord('slow.test', () => 'hangs');
    await handle.inVirtualTime(async () => {
      expect((await errorOf(7000, 'gone.test')).message).toBe('getaddrinfo ENOTFOUND gone.test');
      expect((await errorOf(7002, 'cache.test')).message).toBe(`connect ECONNREFUSED ${address}:7002`);
      const hanging = [net.connect(7000, 'slow.test'), net.connect(7001, 'cache.test')];
      await sleep(9000);
      expect(hanging.map(({ connecting }) => connecting)).toEqual([true, true]);
      await Promise.all(hanging.map((socket) => once(socket.destroy(), 'close')));
      await handle.primary.kill();
      expect((await errorOf(7000, 'cache.test')).message).toBe(`connect ECONNREFUSED ${address}:7000`);
    });
  });

  it("are checked against the node's TLS certificate", async () => {
    const handle = await server({ tls: true });
    named(handle, 'cache.test');
    await handle.inVirtualTime(async () => {
      const redis = new Redis({ host: 'cache.test', port: 7000, tls: { ca: handle.tls?.ca } });
      onTestFinished(() => redis.disconnect());
      expect((await once(redis, 'error'))[0]).toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
    });
  });
});
