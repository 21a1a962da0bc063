import { expect, it, vi } from 'vitest';
import { parseStartArguments } from '../../../src/cli/start-arguments.js';
import { simulate, startCluster, startSentinel, startServer } from '../../../src/index.js';

it('a module command is unknown without the option, and prints one hint', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  await using server = await startServer({ version: '8.8' });
  for (const key of ['a', 'b'])
    await expect(server.primary.command('JSON.GET', key)).rejects.toThrow('unknown command');
  expect(warn.mock.calls).toEqual([[expect.stringContaining('modules: true'), 'RedisTestClusterWarning']]);
  expect(warn.mock.calls[0]?.[0]).toContain('"redisTestCluster": { "server": { "modules": true } }');
  warn.mockRestore();
});

it.each(['7.0', 'valkey-9.1'] as const)('modules are refused on %s', async (version) => {
  await expect(startCluster({ version, modules: true })).rejects.toThrow(`not ${version}`);
});

it.each([
  [['--modules', '3', '1'], { modules: true, masters: 3 }],
  [['--modules', 'json'], { modules: ['json'] }],
  [['--modules', 'all', '3', '1'], { modules: true, masters: 3 }],
  [['--modules=yes'], { modules: true }],
  [['--modules=no'], { modules: false }],
  [['--modules=json', '--modules=bloom'], { modules: ['json', 'bloom'] }],
  [['--no-modules'], { modules: false }],
])('start %j sets the option modules', (args, options) => {
  expect(parseStartArguments(args).cluster).toMatchObject(options);
});

it('filters refuse a misspelt command of a loaded module, and accept any of another', async () => {
  await using server = await startServer({ modules: ['json'] });
  expect(() => server.inject({ error: 'LOADING' }, { command: 'JSON.STE' })).toThrow(/no command.*JSON\.SET/);
  await expect(server.whenCommand('JSON.STE')).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  expect(
    server.inject({ error: 'LOADING' }, { command: ['json.set', 'GRAPH.QUERY', 'TS.NEWER'] }),
  ).toMatchObject({ isActive: true, hits: 0 });
});

it('module keys survive DEBUG RELOAD and a snapshot', async () => {
  await using server = await startServer({ modules: ['json'], config: { 'enable-debug-command': 'yes' } });
  await server.primary.command('JSON.SET', 'k', '$', '{"a":1.0}');
  await server.primary.command('DEBUG', 'RELOAD');
  const snapshot = await server.snapshot();
  await server.primary.command('DEL', 'k');
  await server.restore(snapshot);
  expect(await server.primary.command('TYPE', 'k')).toBe('ReJSON-RL');
  expect(await server.primary.command('JSON.GET', 'k')).toBe('{"a":1.0}');
  await using plain = await startServer();
  await expect(plain.restore(snapshot)).rejects.toThrow('need the option modules');
});

it.each(['7.0', 'valkey-9.1'] as const)('addNode() refuses %s in a cluster with modules', async (version) => {
  await using cluster = await startCluster({ masters: 3, replicas: 0, modules: true });
  await expect(cluster.addNode({ version })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(`not ${version}`),
  });
  expect(cluster.nodes).toHaveLength(3);
  const added = await cluster.addNode({ version: '8.8' });
  expect(await added.command('COMMAND', 'GETKEYS', 'JSON.GET', 'k')).toEqual(['k']);
});

it('the modules option is refused with an engine, before any server starts', async () => {
  await expect(startServer({ modules: true, engine: 'no-such-program' })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining('modules is for built-in nodes'),
  });
});

it('the data nodes of a Sentinel group have the modules, also after a failover and reset()', async () => {
  await using group = await startSentinel({
    modules: true,
    config: { 'bf-initial-size': 7 },
    clock: 'manual',
  });
  await group.primary.command('JSON.SET', 'k', '$', '[1]');
  await group.waitFor('in-sync');
  await group.failover({ mode: 'crash' });
  expect(await group.primary.command('JSON.GET', 'k')).toBe('[1]');
  await expect(group.sentinels[0]!.command('JSON.GET', 'k')).rejects.toThrow('unknown command');
  await group.reset();
  await group.primary.command('BF.ADD', 'k', 'a');
  expect(await group.primary.command('BF.INFO', 'k', 'CAPACITY')).toEqual([7]);
});

it('reset() restores the directives of a module', async () => {
  await using server = await startServer({ modules: true });
  await server.primary.command('CONFIG', 'SET', 'bf-initial-size', '7');
  await server.reset();
  expect(await server.primary.command('CONFIG', 'GET', 'bf-initial-size')).toEqual([
    'bf-initial-size',
    '100',
  ]);
});

it('a workload of simulate() can use module commands', { timeout: 60_000 }, async () => {
  const replies: unknown[] = [];
  await simulate({ seeds: 1, cluster: { modules: true } }, async (sim) => {
    const client = sim.newClient({ retryFor: '1m' });
    for (const key of ['a', 'b', 'c']) await client.command('JSON.SET', key, '$', '[1]');
    replies.push(
      await client.command('JSON.ARRAPPEND', 'a', '.', '2'),
      await client.command('BF.ADD', 'f', 'x'),
    );
    await sim.step();
  });
  expect(replies).toEqual([2, 1]);
});

it('COMMAND DOCS names the module and the arguments of every module command', async () => {
  await using server = await startServer({ modules: true });
  for (const [module, count] of [
    ['ReJSON', 25],
    ['bf', 52],
  ] as const) {
    const names = (await server.primary.command('COMMAND', 'LIST', 'FILTERBY', 'MODULE', module)) as string[];
    expect(names).toHaveLength(count);
    for (const name of names)
      expect(await server.primary.command('COMMAND', 'DOCS', name)).toEqual([
        name,
        expect.arrayContaining([module, 'arguments']),
      ]);
  }
});
