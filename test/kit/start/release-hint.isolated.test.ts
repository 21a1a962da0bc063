/** The warning about a command of a newer release is given once in a thread, so each test names another release. */
import { beforeEach, expect, it, vi } from 'vitest';
import { startCluster, startServer } from '../../../src/index.js';

const HEXPIRE = ['HEXPIRE', 'cart', 60, 'FIELDS', 1, 'book'] as const;
let warnings: string[];

beforeEach(() => {
  warnings = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)));
});

it('an unknown command causes one warning that names the first release to have it, and keeps its error reply', async () => {
  await using server = await startServer();
  await expect(server.primary.command(...HEXPIRE)).rejects.toThrow(/^ERR unknown command 'HEXPIRE', with/);
  await expect(server.primary.command('httl', 'cart', 'FIELDS', 1, 'book')).rejects.toThrow(
    'unknown command',
  );
  expect(warnings).toEqual([expect.stringMatching(/^HEXPIRE needs Redis 7\.4, .* version: '7\.4'/)]);
});

it.each([
  ['CLUSTER SLOT-STATS needs Redis 8.2', 'cluster', ['slot-stats', 'slotsrange', 0, 1]],
  ['DELIFEQ needs Valkey 9.0', 'EVAL', ["return redis.call('delifeq', KEYS[1], 'mine')", 1, 'lock']],
])('an unknown command causes the warning that %s', async (text, name, args) => {
  await using cluster = await startCluster(1, 0);
  await expect(cluster.nodeForSlot(0).command(name, ...args)).rejects.toThrow(/unknown/i);
  expect(warnings).toEqual([expect.stringContaining(text)]);
});

it.each([
  ['a typing error', {}, 'GETT cart'],
  ['a handshake', {}, 'CLIENT CAPA redirect'],
  ['a probe without arguments', {}, 'DELEX'],
  ['a release that the user has chosen', { version: '7.2' }, 'DELEX lock'],
  ['a renamed command', { config: { 'rename-command': 'GET FETCH' } }, 'GET cart'],
] as const)('no warning suggests a newer release for %s', async (_, options, line) => {
  await using server = await startServer(options);
  const [name = '', ...args] = line.split(' ');
  await expect(server.primary.command(name, ...args)).rejects.toThrow(/^ERR unknown/);
  expect(warnings).toEqual([]);
});
