/** readSnapshot() with gzip files, folders and a selection of keys. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ClusterOptions, readSnapshot, startCluster } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';
import { expectRefusal, rdbFile, rdbModuleId, rdbString, rdbStringKey } from './dump-files.js';

function folderWith(files: Record<string, string | Uint8Array>): string {
  const folder = mkdtempSync(join(tmpdir(), 'read-backups-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

function watchWarnings(): () => unknown[] {
  const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warning.mockRestore());
  return () => warning.mock.calls.map(([message]) => message);
}

const keysIn = async (...args: unknown[]) =>
  (await readSnapshot(...(args as string[]))).keys.map(
    ([name, , , details]) => `${details?.db ?? 0} ${Buffer.from(name, 'base64')}`,
  );

describe('readSnapshot()', () => {
  it('unpacks an RDB file or JSON that is compressed with gzip', async () => {
    const dump = rdbFile(rdbStringKey('a'));
    const saved = await readSnapshot(dump);
    expect(await readSnapshot(gzipSync(dump))).toEqual(saved);
    expect(await readSnapshot(gzipSync(JSON.stringify(saved)))).toEqual(saved);
  });

  it('takes the RDB files of a folder, in the order of their names', async () => {
    const folder = folderWith({
      '2.rdb.gz': gzipSync(rdbFile(rdbStringKey('b'))),
      '1.rdb': rdbFile(rdbStringKey('a')),
      '._1.rdb': 'attributes',
      'nodes.conf': 'vars',
    });
    expect(await keysIn(folder, rdbFile(rdbStringKey('c')))).toEqual(['0 a', '0 b', '0 c']);
    expect(await keysIn(pathToFileURL(folder), { match: 'b' })).toEqual(['0 b']);
    await expectRefusal([folderWith({ '1.rdb': rdbFile(''), '2.rdb': '' })], "2.rdb' is empty");
  });

  it("warns of an AOF's base file, and refuses its folder", async () => {
    const warnings = watchWarnings();
    const withMark = (mark: string) => rdbFile(`\xfa${rdbString('aof-base')}\xc0${mark}${rdbStringKey('a')}`);
    const folder = folderWith({
      'appendonly.aof.1.base.rdb': withMark('\x01'),
      'appendonly.aof.1.incr.aof': '',
    });
    await readSnapshot(withMark('\0'));
    expect(warnings()).toEqual([]);
    expect(await keysIn(join(folder, 'appendonly.aof.1.base.rdb'))).toEqual(['0 a']);
    expect(warnings()).toEqual([expect.stringMatching(/base.rdb' is the base of .*AOF.*redis-cli --rdb/)]);
    await expectRefusal([folder], /folder of an append-only file.*redis-cli --rdb/);
  });

  it('refuses a data directory with an AOF, because the dump beside it can be outdated', async () => {
    const folder = folderWith({ 'dump.rdb': rdbFile(rdbStringKey('a')) });
    mkdirSync(join(folder, 'appendonlydir'));
    await expectRefusal([folder], /folder of an append-only file.*redis-cli --rdb/);
    const message = await readSnapshot(folder).catch(String);
    const [, advised] = /Or pass '(.*)', which may lack the latest writes\.$/.exec(message as string) ?? [];
    expect(advised).toBe(join(folder, 'dump.rdb'));
    expect(await keysIn(advised)).toEqual(['0 a']);
  });

  it("does not advise an AOF's base file in place of its folder", async () => {
    const folder = folderWith({ 'appendonly.aof.1.base.rdb': rdbFile('') });
    await expectRefusal([folder], /redis-cli --rdb dump\.rdb\.$/);
  });

  it('seeds a cluster from database 1 of a dump only with fromDb', async () => {
    await using cluster = await startCluster(1, 0);
    const dump = rdbFile(`\xfe\x01${rdbStringKey('a')}`);
    await expect(cluster.restore(await readSnapshot(dump))).rejects.toThrow(
      'has 1 database. Use startServer(), or Valkey 9 with cluster-databases. Nothing was changed.',
    );
    await cluster.restore(await readSnapshot(dump, { fromDb: 1 }));
    expect(await cluster.keys()).toEqual(['a']);
  });

  async function followFromDb(options: ClusterOptions): Promise<void> {
    await using cluster = await startCluster(1, 0, options);
    for (const first of ['\0', '\x02']) {
      const dump = rdbFile(`\xfe${first}${rdbStringKey('a')}\xfe\x03${rdbStringKey('b')}`);
      const message = await cluster.restore(await readSnapshot(dump)).catch(String);
      const [, db] = /use readSnapshot\(file, \{ fromDb: (\d+) \}\)\.$/.exec(String(message)) ?? [];
      await cluster.restore(await readSnapshot(dump, { fromDb: Number(db) }));
      expect(await cluster.keys()).toEqual(['a']);
    }
  }

  it("accepts the fromDb that a cluster's error advises for a dump with a second database", () =>
    followFromDb({}));

  it(
    'accepts the fromDb that the error on real servers advises for a dump with a second database',
    needs(redisServer()),
    () => followFromDb({ engine: redisServer().path }),
  );
});

describe('a compressed file in a folder', () => {
  const [first, second] = [rdbFile(rdbStringKey('a')), rdbFile(rdbStringKey('b'))];
  const zstd = Buffer.from('28b52ffd0000', 'hex');

  it.each([
    ['2.gz', gzipSync(second)],
    ['2.rdb.zst', zstd],
    ['2.tar', Buffer.alloc(1024)],
  ])('named %s is not read, and warns until it is replaced with its RDB file', async (name, content) => {
    const warnings = watchWarnings();
    const folder = folderWith({ '1.rdb': first, [name]: content });
    expect(await keysIn(folder)).toEqual(['0 a']);
    expect(warnings()).toEqual([
      expect.stringContaining(`so these are not read: '${join(folder, name)}'. Replace`),
    ]);
    rmSync(join(folder, name));
    writeFileSync(join(folder, '2.rdb'), second);
    expect(await keysIn(folder)).toEqual(['0 a', '0 b']);
    expect(warnings()).toHaveLength(1);
  });

  it('does not warn if it is a log or a configuration file, has been unpacked, or is an argument too', async () => {
    const warnings = watchWarnings();
    const folder = folderWith({
      '1.rdb': first,
      '1.rdb.zst': zstd,
      '2.gz': gzipSync(second),
      'redis.log.1.gz': gzipSync('DB loaded from dump.rdb'),
      'redis.log.2.zst': zstd,
      'nodes.conf': '',
      '.hidden.zst': zstd,
    });
    expect(await keysIn(folder, join(folder, '2.gz'))).toEqual(['0 a', '0 b']);
    expect(warnings()).toEqual([]);
  });
});

describe('a selection of keys', () => {
  const umlaut = Buffer.from('größe').toString('latin1');
  const dump = rdbFile(
    `${['user:1', 'page:1', umlaut].map(rdbStringKey).join('')}\xfe\x01${['user:1', 'job:1'].map(rdbStringKey).join('')}`,
  );

  it.each([
    [{ match: 'user:*' }, ['0 user:1', '1 user:1']],
    [{ match: ['p?ge:[0-9]', 'grö*', 'job:1'] }, ['0 page:1', '0 größe', '1 job:1']],
    [{ fromDb: 1 }, ['0 user:1', '0 job:1']],
    [{ fromDb: 0, match: '*:1' }, ['0 user:1', '0 page:1']],
    [{ match: undefined }, ['0 user:1', '0 page:1', '0 größe', '1 user:1', '1 job:1']],
  ])('of %j takes those keys of an RDB file or of JSON', async (options, expected) => {
    expect(await keysIn(dump, options)).toEqual(expected);
    expect(await keysIn(Buffer.from(JSON.stringify(await readSnapshot(dump))), options)).toEqual(expected);
  });

  it('warns if it finds nothing', async () => {
    const warnings = watchWarnings();
    await readSnapshot(rdbFile(''));
    await readSnapshot(rdbFile(rdbStringKey('a')), dump, { match: 'job:*' });
    expect(warnings()).toEqual([]);
    expect(await keysIn(dump, { fromDb: 2, match: ['a*', 'b*'] })).toEqual([]);
    expect(warnings()).toEqual([
      "readSnapshot(): the snapshot is empty, because the files have no key in database 2 that matches 'a*' or 'b*'. The other keys are in databases 0, 1.",
    ]);
  });

  it('neither decodes nor counts the other values, and still checks the checksum', async () => {
    const others = [
      `\x07${rdbString('series')}${rdbModuleId('TSDB-TYPE')}\x02\x01\x05${rdbString('chunk')}\0`,
      `\0${rdbString('huge')}\xc3\x01\x80\x30\0\0\0x`,
      `\x10${rdbString('damaged')}${rdbString('not a listpack')}`,
      `\x03${rdbString('old')}\x02${rdbString('m')}${rdbString('1.5')}${rdbString('n')}\xfe`,
    ];
    const file = rdbFile(others.join('') + rdbStringKey('a'));
    expect(await keysIn(file, { match: 'a' })).toEqual(['0 a']);
    await expectRefusal([file.subarray(0, 30), { match: 'a' }], 'is truncated');
    await expectRefusal([file.fill(1, file.length - 8), { match: 'a' }], 'RDB CRC error');
  });

  it('is refused if it is malformed', async () => {
    await expectRefusal([dump, { match: /user/ }], 'match must be a pattern');
    await expectRefusal([dump, { match: ['a', null] }], 'match must be a pattern');
    await expectRefusal([dump, { fromDb: '1' }], 'fromDb must be the number of a database');
    await expectRefusal([dump, { fromDb: -1 }], 'fromDb must be the number of a database');
    await expectRefusal([dump, { macth: 'a' }], 'did you mean match?');
    await expectRefusal([{ match: 'a' }], 'at least one file');
    await expectRefusal([{ match: 'a' }, dump], 'argument 1 must be a path');
  });
});
