/** With the option `port`, the addresses of a hook are known before its nodes start. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Cluster } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type TestHooks, useCluster, useSentinel, useServer } from '../../src/hooks/hooks.js';
import { freePorts } from '../support/ports.js';
import { asJestHooks, ManualHooks } from './manual-hooks.js';

type Read = (port: number, hooks: TestHooks) => () => unknown;

const ofCluster = ({ seeds, rootNodes, url }: ReturnType<typeof useCluster>) => ({ seeds, rootNodes, url });
const ofServer = ({ host, port, url }: ReturnType<typeof useServer>) => ({ host, port, url });
const ofGroup = ({ name, sentinels }: ReturnType<typeof useSentinel>) => ({
  name,
  sentinels: sentinels.map(({ host, port }) => ({ host, port })),
});

function manualHooks(): ManualHooks {
  const hooks = new ManualHooks();
  onTestFinished(() => hooks.run('afterAll'));
  return hooks;
}

describe('a hook with the option port', () => {
  it.for<[string, Read]>([
    ['a cluster', (port, hooks) => ofCluster.bind(null, useCluster({ port }, hooks))],
    ['a cluster with counts', (port, hooks) => ofCluster.bind(null, useCluster(2, 0, { port }, hooks))],
    [
      'a cluster with TLS',
      (port, hooks) =>
        ofCluster.bind(null, useCluster({ port, masters: 1, tls: true, host: 'localhost' }, hooks)),
    ],
    [
      'a cluster with own addresses',
      (port, hooks) => ofCluster.bind(null, useCluster({ port, masters: 1, ownAddresses: true }, hooks)),
    ],
    ['a server', (port, hooks) => ofServer.bind(null, useServer({ port }, hooks))],
    ['a server with replicas', (port, hooks) => ofServer.bind(null, useServer({ port, replicas: 2 }, hooks))],
    ['a Sentinel group', (port, hooks) => ofGroup.bind(null, useSentinel({ port }, hooks))],
    [
      'a Sentinel group with sentinelPort',
      (sentinelPort, hooks) =>
        ofGroup.bind(null, useSentinel({ sentinelPort, sentinels: 2, name: 'cache' }, hooks)),
    ],
  ])('knows the addresses of %s before the start', async ([, use]) => {
    const hooks = manualHooks();
    const read = use(await freePorts(6), asJestHooks(hooks));
    const early = read();
    await hooks.run('beforeAll');
    expect(early).toEqual(read());
  });

  it('serves a client that began to connect before the start', async () => {
    const hooks = manualHooks();
    const cluster = useCluster(3, 1, { port: await freePorts(6) }, asJestHooks(hooks));
    const redis = new Cluster(cluster.seeds).on('error', () => undefined);
    onTestFinished(() => redis.disconnect());
    await once(redis, 'error');
    await hooks.run('beforeAll');
    await hooks.run('beforeEach');
    expect(await redis.set('cart', 'book')).toBe('OK');
  });

  it('lets no command through to another server at that port, before or after the failed start', async () => {
    const port = await freePorts(1);
    const received: Promise<unknown[]>[] = [];
    const other = createServer((socket) => received.push(socket.toArray().catch(() => [])));
    await once(other.listen(port, '127.0.0.1'), 'listening');
    const hooks = manualHooks();
    useServer({ port }, asJestHooks(hooks));
    const flush = async (): Promise<Error> => {
      const accepted = once(other, 'connection');
      const [error] = await once(connect(port, '127.0.0.1').end('*1\r\n$8\r\nFLUSHALL\r\n'), 'error');
      await accepted;
      return error;
    };
    const refusal = { code: 'ECONNREFUSED', message: expect.stringContaining('change the option port') };
    expect(await flush()).toMatchObject(refusal);
    await expect(hooks.run('beforeAll')).rejects.toMatchObject({ code: 'PORT_IN_USE' });
    await hooks.run('afterAll');
    expect(await flush()).toMatchObject(refusal);
    expect((await Promise.all(received)).flat()).toEqual([]);
    // A start at that port ends the refusal, which would otherwise outlast this test.
    await once(other.close(), 'close');
    await hooks.run('beforeAll');
  });

  it('still has no nodes before the start', async () => {
    const hooks = manualHooks();
    const server = useServer({ port: await freePorts(1) }, asJestHooks(hooks));
    expect(() => server.nodes).toThrow(expect.objectContaining({ code: 'NOT_STARTED' }));
    await hooks.run('beforeAll');
  });
});

it('a hook without the option port names it when an address is read too early', () => {
  const cluster = useCluster(3, 1, asJestHooks(new ManualHooks()));
  expect(() => cluster.seeds).toThrow(/'seeds' was read while nothing is running.*the option port/);
  expect(() => cluster.nodes).not.toThrow(/the option port/);
});
