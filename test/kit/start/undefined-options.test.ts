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

it('every option of startCluster() that is set to undefined gets its default', () => {
  expect(resolveClusterOptions(OF_CLUSTER, () => 1)).toEqual(resolveClusterOptions({}, () => 1));
});

it('every option of attachCluster() that is set to undefined gets its default', () => {
  const resolved = resolveAttachOptions('redis.test:7000', allUndefined(attachOptions()));
  expect(resolved).toEqual({
    ...resolveAttachOptions('redis.test:7000', {}),
    translate: expect.any(Function),
  });
});

it('startCluster(1, 2, options) uses those numbers if masters and replicas are undefined in the options', async () => {
  await using cluster = await startCluster(1, 2, OF_CLUSTER);
  expect([cluster.masters.length, cluster.replicas.length]).toEqual([1, 2]);
});

it('options of useServer() and the other hooks that are set to undefined get their defaults', async () => {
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

it('explore() still takes its start time from fake timers if startTime is undefined', async () => {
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
