import { describe, expect, it } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../../src/index.js';
import type { MemoryStorage } from '../../../src/server/virtual-network/memory-storage.js';
import { dumpAfter, rdbFile, rdbModuleId, rdbStringKey } from '../components/dump-files.js';
import { errorMatching } from '../components/testkit.js';

const withDump = (dump: Buffer) => ({ files: { 'dump.rdb': dump } });
const withAof = (content: string | Buffer) => ({
  config: { appendonly: true },
  files: { 'appendonly.aof': content },
});
const withConfig = (lines: string) => ({ files: { '/redis.conf': lines } });
const request = (...argv: string[]) =>
  `*${argv.length}\r\n${argv.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

const messageOf = (options: object): Promise<string> =>
  startServer(options).then(
    (server) => server.stop().then(() => 'started'),
    (error) => error.message,
  );

describe('a start that fails', () => {
  it.each([startServer, startCluster, startSentinel])(
    "in %o has the node's log and a version that would work in its error",
    async (start) => {
      await expect(start({ seed: 1, ...withDump(rdbFile('', 'REDIS0012')) })).rejects.toMatchObject(
        errorMatching(
          'START_FAILED',
          "(seed 1): Fatal error loading the DB, check server logs. Exiting.\nThe node logged:\n  Can't handle RDB format version 12\nThe node starts with { version: '7.4' }.",
        ),
      );
    },
  );

  it.each([
    ['format version 13', "version: '8.6'", withDump(rdbFile('', 'REDIS0013'))],
    ['format version 80', "version: 'valkey-9.0'", withDump(rdbFile('', 'VALKEY080'))],
    ['format version 14', "version: '8.8'", { version: 'valkey-9.1', ...withAof(rdbFile('', 'REDIS0014')) }],
    ["command 'HPERSIST'", "version: '7.4'", withAof(request('HPERSIST', 'h', 'FIELDS', '1', 'f'))],
    [
      "command 'BF.ADD'",
      "modules: ['json', 'bloom']",
      { modules: ['json'], ...withAof(request('BF.ADD', 'b', 'x')) },
    ],
    ['Bad directive', "version: '7.4'", withConfig('hide-user-data-from-log yes')],
    ['must be one of', "version: '8.6'", { config: { 'maxmemory-policy': 'allkeys-lrm' } }],
    [
      'Bad directive',
      "version: '7.2', modules: ['search']",
      { version: '7.0', ...withConfig('search-timeout 5') },
    ],
  ])('with %s names %s in its error', async (reason, remedy, options) => {
    const message = await messageOf(options);
    expect(message).toContain(reason);
    expect(message.split('\n').at(-1)).toBe(`The node starts with { ${remedy} }.`);
  });

  it('names the release and all modules that a dump needs at once', async () => {
    const needed = { version: '8.8', modules: ['json', 'search'] } as const;
    const options = withDump(await dumpAfter(['JSON.SET j $ 1', 'FT.CREATE i SCHEMA t TAG'], needed));
    expect(await messageOf(options)).toContain("{ version: '8.8', modules: ['json', 'search'] }");
    expect(await messageOf({ ...options, ...needed })).toBe('started');
  });

  it.each([
    ['Unexpected EOF', withDump(rdbFile(rdbStringKey('a')).subarray(0, 12))],
    ['Wrong signature', withDump(Buffer.from('this is no dump'))],
    ['format version 12', withDump(rdbFile('', 'REDIS0012').subarray(0, 12))],
    ['format version 79', withDump(rdbFile('', 'REDIS0079'))],
    ["no matching module 'graphdata'", withDump(rdbFile(`\xf7${rdbModuleId('graphdata')}\0`))],
    ['Bad file format', withAof('SET a b\r\n')],
    ['at line 1', { files: { 'appendonlydir/appendonly.aof.manifest': 'file\n' } }],
    ["(in 'no-such-directive 1')", withConfig('no-such-directive 1')],
  ])('with %s suggests no option, since none would help', async (reason, options) => {
    const message = await messageOf(options);
    expect(message).toContain(reason);
    expect(message).not.toContain('starts with');
  });

  it.each([
    withAof(request('AUTH hunter2')),
    withDump(rdbFile(rdbStringKey('redis://:hunter2@host').repeat(2))),
    withConfig('primaryauth hunter2'),
    { files: { 'appendonlydir/appendonly.aof.manifest': 'requirepass hunter2\n' } },
  ])('redacts the password in file %#', async (options) => {
    const message = await messageOf(options);
    expect(message).toContain('(redacted)');
    expect(message).not.toContain('hunter2');
  });

  it.each([
    ['dump.rdb', rdbFile('', 'REDIS0012')],
    ['/redis.conf', Buffer.from('hide-user-data-from-log yes')],
  ])(
    "because of %s is explained by restart() too, which leaves the node's files unchanged",
    async (name, content) => {
      await using server = await startServer();
      await server.primary.kill();
      const disk = server.primary.backendNode.disk as MemoryStorage;
      disk.write(name, content, true);
      const before = disk.snapshot();
      await expect(server.primary.restart()).rejects.toMatchObject(
        errorMatching('START_FAILED', "version: '7.4'"),
      );
      expect(disk.snapshot()).toEqual(before);
    },
  );
});
