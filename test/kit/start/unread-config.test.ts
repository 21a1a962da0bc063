/** The warning about a configuration file in the option `files`. */
import { beforeEach, expect, it, vi } from 'vitest';
import { type ServerOptions, startCluster, startSentinel, startServer } from '../../../src/index.js';
import { needs, redisServer } from '../../support/needs.js';
import { forgetWarnings } from '../../support/warnings.js';

const CONTENT = '# The limit of redis.conf\r\n  MAXMEMORY 10mb\r\n';
const APPLIED = ['maxmemory', '10485760'];

let warnings: unknown[];

beforeEach(() => {
  warnings = [];
  // Each warning is given only once in a thread.
  forgetWarnings();
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(message));
});

it.each([
  ['redis.conf', 'a server', startServer],
  ['/etc/valkey/valkey.conf', 'a cluster', (options: ServerOptions) => startCluster(1, 0, options)],
  ['overrides.conf', 'a Sentinel group', startSentinel],
])(
  'a warning says that no node reads the file %s in %s, unless its directives are passed as config',
  async (name, _, start) => {
    await using ignoring = await start({ files: { [name]: CONTENT } });
    expect(await ignoring.nodes[0]!.command('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '0']);
    expect(warnings.splice(0)).toEqual([
      `No node reads '${name}' from the option files. Remove it there, and put its directives into the option config, as in config: { maxmemory: '10mb' }.`,
    ]);
    forgetWarnings();
    await using applying = await start({ config: { maxmemory: '10mb' } });
    expect(await applying.nodes[0]!.command('CONFIG', 'GET', 'maxmemory')).toEqual(APPLIED);
    expect(warnings).toEqual([]);
  },
);

it.each<[string, ServerOptions]>([
  [
    'a directive names',
    { files: { 'users.conf': 'user app on nopass' }, config: { aclfile: './users.conf' } },
  ],
  ['has no directives', { files: { 'app.conf': 'colour blue' } }],
])('no warning about unread configuration is given for a file that %s', async (_, options) => {
  await using _server = await startServer(options);
  expect(warnings).toEqual([]);
});

it('/redis.conf in the option files causes no warning, because a built-in node reads it', async () => {
  await using server = await startServer({ files: { '/redis.conf': CONTENT } });
  expect(await server.primary.command('CONFIG', 'GET', 'maxmemory')).toEqual(APPLIED);
  expect(warnings).toEqual([]);
});

it(
  'redis.conf in the option files causes a warning on a real server, unless the directive include names it',
  needs(redisServer()),
  async () => {
    const options = { engine: redisServer().path, files: { 'redis.conf': CONTENT } };
    await using including = await startServer({ ...options, config: { include: 'redis.conf' } });
    expect(await including.primary.command('CONFIG', 'GET', 'maxmemory')).toEqual(APPLIED);
    expect(warnings).toEqual([]);
    await using ignoring = await startServer(options);
    expect(await ignoring.primary.command('CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '0']);
    expect(warnings).toEqual([expect.stringContaining("No node reads 'redis.conf'")]);
  },
);
