/** Imitates the behaviour of other operating systems. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { DirectoryStorage } from '../../../src/server/io/directory-storage.js';
import { imitatePlatform } from '../../support/platform.js';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  syncBuiltinESMExports();
});

function temporaryFolder(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'platforms-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

it.each([
  ['win32', 'EPERM'],
  ['linux', 'EINVAL'],
] as const)("a node's file is still saved on %s when fsync of its directory gives %s", (platform, code) => {
  const folder = temporaryFolder();
  imitatePlatform(platform);
  vi.spyOn(fs, 'fsyncSync').mockImplementation((descriptor) => {
    if (fs.fstatSync(descriptor).isDirectory()) throw Object.assign(new Error(code), { code });
  });
  syncBuiltinESMExports();
  const storage = new DirectoryStorage(folder, (run) => run());
  storage.write('temp.rdb', Buffer.from('data'), true);
  storage.rename('temp.rdb', 'dump.rdb');
  expect(fs.readFileSync(join(folder, 'dump.rdb'), 'utf8')).toBe('data');
});

it('startCluster() skips a bus port that the system reserves (EACCES)', async () => {
  const { listen } = Server.prototype;
  let reserved = 0;
  vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, ...args) {
    if (args[0].port >= 20_000) reserved ||= args[0].port;
    if (reserved === 0 || args[0].port !== reserved) return listen.apply(this, args);
    process.nextTick(() => this.emit('error', Object.assign(new Error('EACCES'), { code: 'EACCES' })));
    return this;
  });
  await using cluster = await startCluster(1, 0);
  expect(reserved).not.toBe(0);
  expect(cluster.nodes[0]?.busPort).not.toBe(reserved);
});

it('startCluster() with a missing engine rejects and removes its temporary files, even without a shell on the PATH', async () => {
  const folder = temporaryFolder();
  vi.stubEnv('PATH', folder);
  vi.stubEnv('TMPDIR', folder);
  await expect(startCluster({ engine: 'no-such-server' })).rejects.toMatchObject({ code: 'START_FAILED' });
  expect(fs.readdirSync(folder)).toEqual([]);
});
