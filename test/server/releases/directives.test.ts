// Directives of newer releases that need more than a connection to show; texts are those of the real servers.
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { logLine } from '../../../src/server/redis-server/log-line.js';
import { adaptLogTerms } from '../../../src/server/releases/log-terms.js';
import { NodeEnvironment } from '../node/world.js';

const ENTRY = {
  pid: 7,
  role: 'S',
  at: new Date(1_900_000_000_004),
  level: 'verbose',
  message: 'a "b"\nc',
} as const;

it.each([
  ['legacy', '7:S 1900000000004 - a "b"\\nc'],
  ['logfmt', `pid=7 role=replica timestamp="1900000000004" level=info message="a 'b' c"`],
  ['json', '{"pid":7,"role":"replica","timestamp":"1900000000004","level":"info","message":"a \\"b\\"\\nc"}'],
] as const)('log-format %s', (format, line) => {
  expect(logLine(ENTRY, { 'log-format': format, 'log-timestamp-format': 'milliseconds' })).toBe(line);
});

it('log-timestamp-format iso8601 names the zone', () => {
  const [, time = ''] = logLine(ENTRY, { 'log-format': 'legacy', 'log-timestamp-format': 'iso8601' }).split(
    ' ',
  );
  expect(time).toMatch(/\.004[+-]\d\d:\d\d$/);
  expect(new Date(time)).toEqual(ENTRY.at);
});

it.each([
  ['Connecting to MASTER master:6379', 'Connecting to PRIMARY master:6379'],
  ['Node (master) lost its master.', 'Node (master) lost its primary.'],
  ["Master said '-ERR no master here'", "Primary said '-ERR no master here'"],
  ['Master is unable: -NOMASTERLINK with my master', 'Primary is unable: -NOMASTERLINK with my master'],
])("Valkey's log wording leaves names and quoted text unchanged: %s", (line, reworded) => {
  expect(adaptLogTerms('valkey-8.1', line)).toBe(reworded);
  expect(adaptLogTerms('8.6', line)).toBe(line);
});

it.each([
  [9, false],
  [10, true],
])(
  'with aof-load-corrupt-tail-max-size %i and a corrupt tail of 9 bytes, the node starts: %s',
  (most, starts) => {
    const config = { appendonly: 'yes', 'aof-load-corrupt-tail-max-size': String(most) };
    const machine = new NodeEnvironment().start({ version: '8.6', config });
    machine.ask('SET k v');
    machine.process.kill();
    machine.storage.append('appendonlydir/appendonly.aof.1.incr.aof', Buffer.from('garbage\r\n'));
    if (starts) {
      machine.process.start();
      expect(machine.connect().ask('GET k')).toBe('$1\r\nv\r\n');
    } else {
      expect(() => machine.process.start()).toThrow();
      expect(machine.logs.at(-1)).toContain("'aof-load-corrupt-tail-max-size' configuration option to 9");
    }
  },
);

it('tls-auth-clients-user logs a client in by its certificate', async () => {
  const config = { 'tls-auth-clients': 'yes', 'tls-auth-clients-user': 'CN' };
  await using cluster = await startCluster({
    masters: 1,
    replicas: 0,
    version: 'valkey-9.1',
    tls: true,
    config,
  });
  const node = cluster.nodeForSlot(0);
  const whoAmI = (): Promise<unknown> => {
    const redis = new Redis({ host: node.host, port: node.port, tls: { ...cluster.tls } });
    onTestFinished(() => redis.disconnect());
    return redis.call('ACL', 'WHOAMI').finally(() => redis.disconnect());
  };
  expect(await whoAmI()).toBe('default');
  expect(await node.command('ACL', 'LOG')).toEqual([
    expect.arrayContaining(['tls-cert', 'redis-test-cluster']),
  ]);
  await node.command('ACL', 'SETUSER', 'redis-test-cluster', 'on', '+@all');
  expect(await whoAmI()).toBe('redis-test-cluster');
});
