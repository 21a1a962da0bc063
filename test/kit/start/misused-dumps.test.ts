/** The warnings about a dump in the option `files`. */
import { beforeEach, expect, it, vi } from 'vitest';
import { type ServerOptions, startCluster, startSentinel, startServer } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';
import { forgetWarnings } from '../../support/warnings.js';

/** An RDB file whose keys a, b and c each belong to another of three masters. */
const DUMP = Buffer.from(
  `REDIS0009\xfe\0\0\x01a\x01x\0\x01b\x01x\0\x01c\x01x\xff${'\0'.repeat(8)}`,
  'latin1',
);
const files = { 'dump.rdb': DUMP };
const AOF = {
  'appendonlydir/base.rdb': DUMP,
  'appendonlydir/appendonly.aof.manifest': 'file base.rdb seq 1 type b\n',
};
const FOREIGN_KEYS = expect.stringMatching(/keys of other masters' slots.*readSnapshot\(/);

let warnings: unknown[];

beforeEach(() => {
  warnings = [];
  // Each warning is given only once in a thread.
  forgetWarnings();
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(message));
  return () => spy.mockRestore();
});

it.each([
  { files },
  { files: { 'appendonly.aof': DUMP }, config: { appendonly: true } },
  { files: AOF, config: { appendonly: true } },
])('a cluster warns once if every master has loaded all keys from the same file (%#)', async (options) => {
  await using cluster = await startCluster(3, 1, options);
  for (const master of cluster.masters) expect(await master.command('DBSIZE')).toBe(3);
  await cluster.reset();
  expect(warnings).toEqual([FOREIGN_KEYS]);
});

it(
  'a cluster of real servers warns if every master has loaded all keys from the same dump',
  needs(redisServer()),
  async () => {
    await using cluster = await startCluster(3, 0, { files, engine: redisServer().path });
    const hasAllKeys = (await cluster.masters[0]!.command('DBSIZE')) === 3;
    expect(warnings).toEqual(hasAllKeys ? [FOREIGN_KEYS] : []);
  },
);

it.each([
  ['7.2', 1],
  ['8.6', 3],
  ['valkey-8.0', 3],
] as const)(
  'a dump causes no warning on %s with %i masters, where each master loads only its own keys',
  async (version, masters) => {
    await using cluster = await startCluster(masters, 1, { files, version });
    for (const node of cluster.nodes) expect(await node.command('DBSIZE')).toBe(3 / masters);
    expect(warnings).toEqual([]);
  },
);

it.each<[string, ServerOptions]>([
  ["'prod.rdb' .* dbfilename is 'dump.rdb'", { files: { 'prod.rdb': DUMP } }],
  ["'dump.rdb' .* dbfilename is 'other'", { files, config: { dbfilename: 'other' } }],
  ["'dump.rdb' .* with appendonly", { files, config: { appendonly: 'yes' } }],
  ["'appendonlydir/base.rdb' .* appendonly is off", { files: AOF }],
  [
    "'appendonlydir/base.rdb' .* with appendonly",
    { files: { 'appendonlydir/base.rdb': DUMP }, config: { appendonly: true } },
  ],
  [
    "'appendonlydir/base.rdb' .* listed in 'aof/",
    { files: AOF, config: { appendonly: true, appenddirname: 'aof' } },
  ],
])('a dump in the option files causes the warning that no node loads %s', async (reason, options) => {
  await using server = await startServer(options);
  expect(await server.nodes[0]!.command('DBSIZE')).toBe(0);
  expect(warnings).toEqual([expect.stringMatching(`No node loads ${reason}.*readSnapshot`)]);
});

it.each<ServerOptions>([
  { files: { ...files, '.env': 'REDIS_URL=redis://cache', empty: '' } },
  { files: { '/data/dump.rdb': DUMP } },
  { files: { './prod.rdb': DUMP }, config: { dbfilename: 'prod.rdb', dir: '/db' } },
  { files: { 'appendonly.aof': DUMP }, config: { appendonly: true } },
  { files: AOF, config: { appendonly: true } },
])('a dump in the option files causes no warning if the server loads it (%#)', async (options) => {
  await using server = await startServer(options);
  expect(await server.nodes[0]!.command('DBSIZE')).toBe(3);
  expect(warnings).toEqual([]);
});

it('an AOF directory causes a warning only for the file that its manifest does not list', async () => {
  await using _ = await startServer({
    files: { ...AOF, 'appendonlydir/old.rdb': DUMP },
    config: { appendonly: true },
  });
  expect(warnings).toEqual([expect.stringContaining("No node loads 'appendonlydir/old.rdb'")]);
});

it('a Sentinel group warns of a dump in the option files that no node loads', async () => {
  await using _ = await startSentinel({ files: { ...files, 'old.rdb': DUMP } });
  expect(warnings).toEqual([expect.stringContaining("No node loads 'old.rdb'")]);
});
