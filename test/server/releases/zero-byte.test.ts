/** Servers compare most keywords as C strings, which end at a zero byte. The expected replies come from real servers. */

import { expect, it } from 'vitest';
import { Connection } from '../../../scripts/long-runs/comparison/connection.js';
import { type RedisVersion, startSentinel, type TestNode } from '../../../src/index.js';
import { startClusterInMemory } from '../../../src/kit/start/start-cluster.js';

/** `~` stands for a zero byte and another character. An error is returned as its message. */
function ask(node: Pick<TestNode, 'command'>, command: string): Promise<unknown> {
  const [name = '', ...args] = command.split(' ').map((word) => word.replace('~', '\0x'));
  return node.command(name, ...args).catch((error: Error) => error.message);
}

const error = (text: string): unknown => expect.stringContaining(text);

it.each<[RedisVersion, Record<string, unknown>]>([
  [
    '8.8',
    {
      'CLUSTER SETSLOT 1 STABLE~': 'OK',
      'SCRIPT FLUSH SYNC~': 'OK',
      'VADD v REDUCE~ 1 VALUES~ 2 1 1 e NOQUANT~': 1,
      'VSIM v ELE~ e COUNT~ 1': ['e'],
      'VLINKS v e WITHSCORES~': expect.any(Array),
      'VEMB v e RAW~': expect.any(Array),
      'CONFIG GET maxmemory~': [],
      'CONFIG SET maxmemory~ 0': error('Unknown option'),
      'REPLCONF capa~ eof': 'OK',
      'REPLCONF other~ 1': expect.stringMatching(/Unrecognized REPLCONF option: other$/),
      'BITFIELD v2 GET u1~ 0': [0],
      'CLUSTER KEYSLOT~ a': error("unknown subcommand 'KEYSLOT'"),
      'COMMAND INFO config|get~': [null],
    },
  ],
  ['valkey-8.1', { 'CLUSTER KEYSLOT~ a': 15495, 'BITFIELD v2 GET u1~ 0': [0] }],
  [
    'valkey-9.0',
    {
      'COMMAND INFO config|get~': [expect.arrayContaining(['config|get'])],
      'BITFIELD v2 GET u1~ 0': error('Invalid bitfield type'),
    },
  ],
])('%s ends the same keywords at a zero byte as the real server', async (version, replies) => {
  await using cluster = await startClusterInMemory({ version, masters: 1, replicas: 0 });
  for (const [command, reply] of Object.entries(replies))
    expect(await ask(cluster.nodeForSlot(0), command), command).toEqual(reply);
});

it('SLOWLOG redacts the password after a keyword that ends at a zero byte', async () => {
  await using cluster = await startClusterInMemory({ masters: 1, replicas: 0 });
  const node = cluster.nodeForSlot(0);
  await ask(node, 'CONFIG SET slowlog-log-slower-than 0');
  await ask(node, 'MIGRATE 127.0.0.1 1 missing 0 10 AUTH~ secret');
  const log = String(await ask(node, 'SLOWLOG GET'));
  expect(log).toContain('(redacted)');
  expect(log).not.toContain('secret');
});

it('PSYNC recognizes FAILOVER up to a zero byte', async () => {
  await using cluster = await startClusterInMemory({ masters: 1, replicas: 1 });
  const connection = new Connection(cluster.replicas[0]!.createConnection());
  const reply = await connection.send('PSYNC other 1 "FAILOVER\\x00x"');
  connection.close();
  expect(reply).toBe('-ERR PSYNC FAILOVER replid must match my replid.');
});

it('a Sentinel ends keywords at a zero byte', async () => {
  await using group = await startSentinel({ version: '8.8', clock: 'manual' });
  const sentinel = group.sentinels[0]!;
  expect(await ask(sentinel, 'SENTINEL CONFIG SET~ resolve-hostnames~ yes~')).toBe('OK');
  expect(await ask(sentinel, 'SENTINEL CONFIG GET~ resolve-hostnames~')).toEqual([
    'resolve-hostnames',
    'yes',
  ]);
  expect(await ask(sentinel, 'SENTINEL SET mymaster quorum~ 1')).toBe('OK');
  expect(await ask(sentinel, 'INFO sentinel~')).toContain('sentinel_masters:1');
});
