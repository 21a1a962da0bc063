/** The cluster of a global setup, and two test files that use it, with hooks that are called by hand. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  clusterMatchers,
  sharedCluster,
  type UseSharedClusterOptions,
  useSharedCluster,
} from '../../src/hooks/hooks.js';
import { connectCluster, keyForNode, keyForSlot, RemoteCluster, type RemoteNode } from '../../src/index.js';
import { layoutOf, UNEVEN_LAYOUT } from '../kit/start/layout/layouts.js';
import { asJestHooks, ManualHooks } from './manual-hooks.js';

const VARIABLE = 'REDIS_TEST_CLUSTER_ADDRESS';

/** A test file with its hooks. */
function file(options: UseSharedClusterOptions = {}): { hooks: ManualHooks; shared: RemoteCluster } {
  const hooks = new ManualHooks();
  return { hooks, shared: useSharedCluster(asJestHooks(hooks), options) };
}

it("reset() through connectCluster() restores a shared cluster's layout after a failover", async () => {
  const { setup, teardown } = sharedCluster({ layout: UNEVEN_LAYOUT, clock: 'manual' });
  vi.stubEnv(VARIABLE, '');
  await setup();
  onTestFinished(async () => {
    await teardown();
    vi.unstubAllEnvs();
  });
  await using remote = await connectCluster();
  await remote.failover(remote.nodeForSlot(0));
  await remote.reset();
  expect(layoutOf(remote)).toEqual(UNEVEN_LAYOUT);
});

describe('a shared cluster', () => {
  const { setup, teardown } = sharedCluster({ masters: 3, replicas: 0, clock: 'manual' });

  beforeEach(async () => {
    vi.stubEnv(VARIABLE, '');
    await setup();
  });
  afterEach(async () => {
    await teardown();
    vi.unstubAllEnvs();
  });

  it("is not started again by a second setup, which passes its address to vitest's provide()", async () => {
    const provided: string[] = [];
    vi.spyOn(process, 'emitWarning').mockReturnValue();
    const again = sharedCluster(1, 0);
    await again.setup({ provide: (...entry: string[]) => void provided.push(...entry) });
    expect(provided).toEqual(['redis-test-cluster', process.env[VARIABLE]]);
    await again.teardown();
    expect(process.env[VARIABLE]).not.toBeUndefined();
    await teardown();
    expect(process.env[VARIABLE]).toBeUndefined();
  });

  it('is available from beforeAll to afterAll, and is reset before each test', async () => {
    const { hooks, shared } = file();
    expect(hooks.names.sort()).toEqual(['afterAll', 'beforeAll', 'beforeEach']);
    expect(() => shared.nodes).toThrow(
      expect.objectContaining({
        code: 'NOT_STARTED',
        message: expect.stringContaining('useSharedCluster()'),
      }),
    );
    await hooks.run('beforeAll');
    expect(shared).toBeInstanceOf(RemoteCluster);
    const node = shared.nodeForSlot(42);
    await node.command('SET', keyForSlot(42), 'value');
    await shared.masters[1]!.kill();
    await hooks.run('beforeEach');
    expect(shared.masters).toHaveLength(3);
    expect(await node.command('GET', keyForSlot(42))).toBeNull();
    await hooks.run('afterAll');
    expect(() => shared.nodes).toThrow(expect.objectContaining({ code: 'NOT_STARTED' }));
  });

  it('works with the matchers and with keyForNode()', async () => {
    expect.extend(clusterMatchers);
    const { hooks, shared } = file();
    await hooks.run('beforeAll');
    const [node, other] = shared.masters as [RemoteNode, RemoteNode];
    expect(node).toOwnKey(keyForNode(node));
    expect(node).not.toOwnSlot(16_383);
    expect(node).toBeMaster();
    expect(other).not.toBeReplicaOf(node);
    await expect(shared).toHaveOneView();
    await node.command('CLUSTER', 'SETSLOT', 16_383, 'NODE', other.id);
    await expect(expect(shared).toHaveOneView()).rejects.toThrow(
      'expected the cluster to have one view, but',
    );
    await hooks.run('afterAll');
  });

  it('is leased to one process at a time', async () => {
    const { hooks, shared } = file();
    await hooks.run('beforeAll');
    await using other = await connectCluster();
    let isTurn = false;
    const waiting = other.exclusive().then(() => {
      isTurn = true;
    });
    await hooks.run('beforeEach');
    await shared.inject({ error: 'LOADING' });
    expect(isTurn).toBe(false);
    await hooks.run('afterAll');
    await waiting;
    expect(await other.faults).toEqual([]);
  });

  it('shares one lease among the files of a process whose beforeAll hooks all run before the first test', async () => {
    const files = [file(), file()] as const;
    for (const { hooks } of files) await hooks.run('beforeAll');
    await files[0].shared.advance('1h');
    await files[1].shared.advance('1h');
    await files[0].hooks.run('afterAll');
    await files[1].shared.advance('1h');
    await files[1].hooks.run('afterAll');
  });

  it("is used by several files at once with turn: 'shared'", async () => {
    const files = [file({ turn: 'shared' }), file({ turn: 'shared', betweenTests: 'flush' })] as const;
    for (const { hooks } of files) await hooks.run('beforeAll');
    await files[0].shared.nodeForSlot(42).command('SET', keyForSlot(42), 'value');
    await files[1].hooks.run('beforeEach');
    expect(await files[0].shared.nodeForSlot(42).command('EXISTS', keyForSlot(42))).toBe(0);
    for (const { hooks } of files) await hooks.run('afterAll');
  });
});

describe('the handover of a lease', () => {
  const { setup, teardown } = sharedCluster({ masters: 1, replicas: 1 });

  beforeEach(async () => {
    vi.stubEnv(VARIABLE, '');
    await setup();
  });
  afterEach(async () => {
    await teardown();
    vi.unstubAllEnvs();
  });

  /** Runs `use` where a file's own beforeAll hook would run. */
  async function inFile(options: UseSharedClusterOptions, use: (shared: RemoteCluster) => Promise<unknown>) {
    const { hooks, shared } = file(options);
    await hooks.run('beforeAll');
    await use(shared);
    await hooks.run('afterAll');
  }

  const FILES: UseSharedClusterOptions[] = [{}, { betweenTests: 'nothing' }, { turn: 'shared' }];

  it.each(FILES.slice(0, 2).flatMap((first) => FILES.map((second) => [first, second])))(
    'restarts the nodes that a file with %o stopped, for a file with %o',
    async (first, second) => {
      await inFile(first, async ({ nodes }) => Promise.all([nodes[0]!.kill(), nodes[1]!.pause()]));
      await inFile(second, async (shared) => {
        expect(shared.nodes.map(({ state }) => state)).toEqual(['running', 'running']);
        expect(await shared.nodeForSlot(0).command('SET', 'key', 'value')).toBe('OK');
      });
    },
  );

  it('removes the data, configuration and time of a file that resets between tests', async () => {
    await inFile({}, async (shared) => {
      await shared.nodeForSlot(0).command('SET', 'key', 'value');
      await shared.nodeForSlot(0).command('CONFIG', 'SET', 'maxmemory', 1);
      await shared.advance('1d');
    });
    await inFile({ turn: 'shared' }, async (shared) => {
      expect(await shared.nodeForSlot(0).command('INCR', 'key')).toBe(1);
      expect(await shared.now()).toBeLessThan(Date.now() + 3_600_000);
    });
  });

  it('keeps the data of the global setup for files that do not reset', async () => {
    await using seeding = await connectCluster();
    await seeding.nodeForSlot(0).command('SET', 'seeded', 'value');
    for (const options of [...FILES.slice(1), ...FILES.slice(1)])
      await inFile(options, async (shared) =>
        expect(await shared.nodeForSlot(0).command('GET', 'seeded')).toBe('value'),
      );
  });

  it("restarts killed nodes for a suite that joins another suite's lease in the same process", async () => {
    const outer = file();
    await outer.hooks.run('beforeAll');
    await outer.hooks.run('beforeEach');
    await outer.shared.nodes[0]!.kill();
    await inFile({}, async ({ nodes }) => expect(nodes[0]!.state).toBe('running'));
    await outer.hooks.run('afterAll');
  });

  it('releases a lease that is granted only after beforeAll has timed out', async () => {
    await using holder = await connectCluster();
    const lease = await holder.exclusive();
    const { hooks } = file();
    const waiting = hooks.run('beforeAll');
    await hooks.run('afterAll');
    await lease.release();
    await waiting;
    await expect(holder.exclusive()).resolves.toHaveProperty('release');
  });
});

describe('several global setups', () => {
  function project() {
    const provided: string[] = [];
    return {
      provided,
      config: { env: {} },
      provide: (_: string, value: string) => void provided.push(value),
    };
  }

  async function setUp(version: '7.0' | '8.6', given: unknown): Promise<void> {
    onTestFinished(await sharedCluster(1, 0, { version, onLog: () => undefined }).setup(given));
  }

  beforeEach(() => void vi.stubEnv(VARIABLE, ''));

  it('start one cluster for each set of options among vitest projects', async () => {
    const projects = [project(), project(), project(), project()];
    for (const [index, one] of projects.entries()) await setUp(index % 2 === 0 ? '7.0' : '8.6', one);
    const [old, newer, ...others] = projects.map(({ provided }) => provided[0]);
    expect(others).toEqual([old, newer]);
    expect([process.env[VARIABLE], projects[1]!.config.env]).toEqual([old, { [VARIABLE]: newer }]);
    await using shared = await connectCluster(newer);
    expect(shared.nodes[0]!.version).toBe('8.6');
  });

  it('warn that different options of a later setup are ignored, in runners other than vitest', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    await setUp('7.0', undefined);
    await setUp('7.0', undefined);
    expect(warn).not.toHaveBeenCalled();
    await setUp('8.6', undefined);
    expect(warn.mock.calls[0]?.[0]).toContain('sharedCluster(): its options are ignored');
  });
});

describe('useSharedCluster', () => {
  it('sets a timeout for the hook that waits for the lease, in the way that each runner expects', async () => {
    const calls: unknown[] = [];
    const hook = (run: () => unknown, ...rest: unknown[]): void => void calls.push([run, ...rest]);
    useSharedCluster(
      { beforeAll: hook, afterAll: () => undefined, beforeEach: () => undefined },
      { timeoutMs: 7 },
    );
    useSharedCluster(
      { before: hook, after: () => undefined, beforeEach: () => undefined },
      { address: 'nowhere:1' },
    );
    const [[, limit], [ofMocha, nothing]] = calls as [[unknown, number], [() => Promise<void>, unknown]];
    expect([limit, nothing]).toEqual([7, undefined]);
    const timeout = vi.fn();
    await expect(ofMocha.call({ timeout })).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    expect(timeout).toHaveBeenCalledWith(600_000);
  });

  it('fails with NOT_STARTED if no global setup has shared a cluster', async () => {
    vi.stubEnv(VARIABLE, '');
    const { hooks } = file();
    await expect(hooks.run('beforeAll')).rejects.toMatchObject({
      code: 'NOT_STARTED',
      message: expect.stringContaining('sharedServer() in the global setup') as string,
    });
    vi.unstubAllEnvs();
    expect(() => useSharedCluster({})).toThrow(/useSharedCluster\(\): no test hooks/);
  });
});
