/** The types accept an option that is undefined, so it must mean the same as leaving it out. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { fileTimeOptions } from '../../../src/api/file-time-options.js';
import { attachOptions, startOptions, virtualTimeStartOptions } from '../../../src/api/start-options.js';
import { useSentinel, useServer } from '../../../src/hooks/hooks.js';
import { explore, startCluster } from '../../../src/index.js';
import { resolveAttachOptions } from '../../../src/kit/start/attach-options.js';
import { resolveClusterOptions } from '../../../src/kit/start/cluster-options.js';
import { asJestHooks, ManualHooks } from '../../hooks/manual-hooks.js';

const allUndefined = (schemas: object): object =>
  Object.fromEntries(Object.keys(schemas).map((name) => [name, undefined]));
const OF_CLUSTER = allUndefined({ ...startOptions(), ...virtualTimeStartOptions() });

it('gives every option of a cluster its default', () => {
  expect(resolveClusterOptions(OF_CLUSTER, () => 1)).toEqual(resolveClusterOptions({}, () => 1));
});

it('gives every option of attachCluster() its default', () => {
  const resolved = resolveAttachOptions('redis.test:7000', allUndefined(attachOptions()));
  expect(resolved).toEqual({
    ...resolveAttachOptions('redis.test:7000', {}),
    translate: expect.any(Function),
  });
});

it('takes the numbers of masters and replicas from the arguments', async () => {
  await using cluster = await startCluster(1, 2, OF_CLUSTER);
  expect([cluster.masters.length, cluster.replicas.length]).toEqual([1, 2]);
});

it('gives the options of the hooks their defaults', async () => {
  const hooks = new ManualHooks();
  const common = { replicas: undefined, port: undefined, config: undefined, betweenTests: undefined };
  const server = useServer({ ...common, virtualTime: undefined }, asJestHooks(hooks));
  const group = useSentinel(
    { ...common, name: undefined, sentinels: undefined, quorum: undefined },
    asJestHooks(hooks),
  );
  onTestFinished(() => hooks.run('afterAll'));
  await hooks.run('beforeAll');
  expect([server.nodes.length, group.nodes.length, group.sentinels.length]).toEqual([1, 3, 3]);
  expect(group.name).toBe('mymaster');
  expect(() =>
    useServer({ virtualTime: allUndefined(fileTimeOptions()) }, asJestHooks(new ManualHooks())),
  ).not.toThrow();
});

it('keeps the start time that explore() takes from fake timers', async () => {
  const now = Date.UTC(2001, 0, 1);
  vi.useFakeTimers({ now, toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const years = new Set<number>();
  const exploration = explore({ standalone: true, clock: undefined, startTime: undefined }, ({ server }) => {
    years.add(new Date(server.now()).getUTCFullYear());
  });
  // The scenario sends no command, so no fault is tried.
  await expect(exploration).rejects.toMatchObject({ name: 'ExplorationFailure' });
  expect([...years]).toEqual([2001]);
});
