/** A user's TypeScript project, which must compile under the usual settings. */

const DATA = `
  import { type DataInput, type DataValue, startCluster, type TestCluster } from 'redis-test-cluster';
  const cluster = await startCluster(3, 0);
  const { cart } = await cluster.getData();
  const user: DataValue | undefined = (await cluster.getData('user:*'))['user:1'];
  const names: string[] = (await cluster.keys()).map((key) => key.toString());
  const all: Record<string, DataValue> = await cluster.getData();
  await cluster.setData(all);
  await cluster.setData(await cluster.getData());
  const input: Readonly<Record<string, DataInput>> = { visits: 5, tags: new Set(['new']) };
  await cluster.setData(input);
  interface Seed { visits: number; tags?: Set<string> }
  const seed: Seed = { visits: 5 };
  await cluster.setData(seed);
  const fake: Pick<TestCluster, 'getData' | 'keys'> = { getData: async () => all, keys: async () => ['cart'] };
  // @ts-expect-error
  await cluster.setData({ isPaid: true });
  // @ts-expect-error
  await cluster.setData('cart');
  // @ts-expect-error
  (await cluster.keys()).map((key) => key.toFixed());
  export const read = (from: TestCluster) => from.getData('user:*');
  export const list = (from: TestCluster) => from.keys();
`;

const TYPED_DATA = `
  import { connectCluster, startServer } from 'redis-test-cluster';
  const server = await startServer();
  const { cart } = await server.getData<{ cart: string[] }>();
  const names: string[] = [...cart, ...(await server.keys<string>())];
  const shared = await connectCluster();
  const { visits } = await shared.getData();
  const remote: string[] = (await shared.keys()).map((key) => key.toString());
`;

const OPTIONS = `
  import { type ClusterOptions, explore, type ServerOptions, startCluster, startServer } from 'redis-test-cluster';
  import { type UseClusterOptions, useCluster, useServer } from 'redis-test-cluster/hooks';
  import * as hooks from 'node:test';
  interface Own extends ClusterOptions { readonly label?: string }
  const defaults: Required<Pick<ClusterOptions, 'masters' | 'host'>> = { masters: 3, host: '::1' };
  const merged = (options: Own): { masters: number } => ({ ...defaults, ...options });
  export const start = <Options extends ClusterOptions>(options: Options) => startCluster(options);
  export const use = (options: UseClusterOptions) => useCluster(3, 1, options, hooks);
  export const starts: ((options: ServerOptions) => unknown)[] = [startServer, useServer];
  await startCluster({ onLog: ({ text }) => text.trim(), mapAddresses: (node, index) => node.name + index.toFixed() });
  useCluster(hooks, { betweenTests: 'rollback', virtualTime: { timeouts: 'both' }, config: { maxmemory: '1mb' } });
  await explore({ standalone: true }, ({ server }) => server.primary);
  await explore({ sentinel: true }, ({ group }) => group.sentinels);
  await explore({ depth: 2 }, ({ cluster }) => cluster.seeds);
  // @ts-expect-error
  await startCluster({ master: 3 });
  // @ts-expect-error
  await startServer({ replicas: '1' });
  // @ts-expect-error
  useServer({ virtualTime: { timeouts: 'never' } });
  // @ts-expect-error
  useServer({ virtualTime: { rundTrip: 1 } });
`;

const UNDEFINED_OPTIONS = `
  import { attachCluster, explore, startCluster, startSentinel, startServer } from 'redis-test-cluster';
  import * as hooks from 'redis-test-cluster/hooks';
  import * as vitest from 'redis-test-cluster/vitest';
  const { REDIS_VERSION: version, PASSWORD: password, ADDRESS: address } = process.env;
  const virtualTime = { roundTrip: process.env.CI ? 1 : undefined };
  await startCluster(3, 1, { version });
  await startCluster({ version });
  await startServer({ password });
  await startSentinel({ password });
  await attachCluster('localhost:7000', { password });
  await explore({ standalone: true, version }, ({ server }) => server.primary);
  await hooks.setUpTests({ strict: undefined, cluster: { version } });
  hooks.useCluster(3, 1, { version, virtualTime });
  hooks.useCluster({ version });
  hooks.useServer({ version, virtualTime });
  hooks.useSentinel({ version, betweenTests: undefined });
  hooks.sharedCluster(3, 1, { version });
  hooks.sharedServer({ version });
  hooks.sharedSentinel({ version });
  hooks.useSharedCluster({ address });
  hooks.useSharedServer({ address });
  hooks.useSharedSentinel({ address });
  await vitest.startCluster({ version });
  await vitest.startServer({ version });
  await vitest.startSentinel({ version });
  vitest.useCluster(3, 1, { version });
  vitest.useServer({ version });
  vitest.useSentinel({ version });
  vitest.useSharedCluster({ address });
  vitest.useSharedServer({ address });
  vitest.useSharedSentinel({ address });
  vitest.clusterTest({ version, virtualTime });
  vitest.serverTest({ version, scope: undefined });
  vitest.sentinelTest({ version });
  vitest.exploreTest('charges once', { version }, ({ cluster }) => cluster.seeds);
`;

const FIXTURES = `
  import type { TestAPI } from 'vitest';
  import { type ClusterFixtures, clusterTest, expect, serverTest } from 'redis-test-cluster/vitest';
  export const plain: TestAPI<ClusterFixtures> = clusterTest({ virtualTime: true });
  export const inObjectForm = serverTest().extend<{ port: number }>({ port: ({ server }, use) => use(server.port) });
  export const test = clusterTest().extend('node', { scope: 'file' }, ({ cluster }, { onCleanup }) => {
    onCleanup(() => cluster.flush());
    return cluster.nodeForSlot(42);
  });
  test.for([42])('owns slot %i', (slot, { node }) => expect(node).toOwnSlot(slot));
`;

const HELPERS = `
  import type { RemoteNode, SentinelGroup, TestCluster, TestNode } from 'redis-test-cluster';
  export const slow = (node: TestNode) => node.inject({ delay: '2s' });
  export const unplug = (node: TestNode) => node.blackhole();
  export const lag = (node: TestNode) => node.lag('2s');
  export const hold = (node: TestNode) => node.pauseReplication().held;
  export const refuse = (node: TestNode) => node.refuseConnections();
  export const refuseRemotely = (node: RemoteNode) => node.refuseConnections();
  export const certificates = (cluster: TestCluster) => cluster.tls;
  export const counts = ({ counters }: TestCluster) => [counters.redirects, counters.connections];
  export const failOver = (group: SentinelGroup) => group.failover();
`;

export const CONSUMER = {
  'data.mts': DATA,
  'typed-data.mts': TYPED_DATA,
  'options.mts': OPTIONS,
  'undefined-options.mts': UNDEFINED_OPTIONS,
  'fixtures.mts': FIXTURES,
  'helpers.mts': HELPERS,
};

/** Each is compiled alone, since another file's import could load the entry that names its types. */
export const WITH_ONE_ENTRY = {
  'hooks.mts': `
    import { useCluster } from 'redis-test-cluster/hooks';
    export const cluster = useCluster(3, 1);
    export const slow = () => cluster.nodeForSlot(42).inject({ delay: '2s' });`,
  'hooks.cts': `
    import hooks = require('redis-test-cluster/hooks');
    const cluster = hooks.useCluster(3, 1);
    export = { cluster, slow: () => cluster.nodeForSlot(42).inject({ delay: '2s' }) };`,
  'global-setup.mts': `
    import { sharedCluster } from 'redis-test-cluster/vitest/global-setup';
    export const shared = sharedCluster(3, 1);
    export const { setup, teardown } = shared;
    export const withOptions = (...args: Parameters<typeof sharedCluster>) => args[0];`,
  'vitest.mts': `
    import { useServer } from 'redis-test-cluster/vitest';
    export const timeOf = (...args: Parameters<typeof useServer>) => args[0]?.virtualTime;`,
};
