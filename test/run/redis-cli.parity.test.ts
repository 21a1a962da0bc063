/** The stand-in for redis-cli prints and returns what the real one does. */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { keyForSlot, startCluster, startServer } from '../../src/index.js';
import type { RedisVersion } from '../../src/server/releases/releases.js';
import { needs, redisCli as realCli } from '../support/needs.js';
import { outputOfReal, outputOfStandIn } from './redis-cli.js';

const real = realCli();
const CALLS = [
  'ping',
  '-a wrong ping',
  '-a secret -n 99 ping',
  '-a secret --no-auth-warning -n 2 lrange none 0 -1',
  '--user default --pass secret -e nope',
  '-u redis://default:sec%72et@127.0.0.1:PORT/3 get none',
  '-u http://localhost ping',
  '-a secret cluster info',
  '-a secret eval return{1,{"a\\n",{}},false,{ok="b"},{err="c"}} 0',
  '-a secret --no-raw eval return{1,2,3,4,5,6,7,8,{"a\\n\\255",{}},false,{ok="b"},{err="c"}} 0',
  '-a secret',
  '-a',
  '-a secret -e',
  '-p abc ping',
  '-p 0',
  '-h  ping',
];
const INPUT = [
  ...['set "a b" \'c\'', '', 'get "a b"', 'get "a', 'nope', '2 echo twice', '0 ping', '2x ping', '3'],
  ...['1 quit', 'ping', 'echo again', 'EXIT now', 'echo never', ''],
].join('\n');

const standIn = (args: readonly string[], version: RedisVersion = '7.0', input = INPUT) =>
  outputOfStandIn(args, version, input);

describe('the stand-in for redis-cli', () => {
  it.each(CALLS)('prints what the real one prints for %s', needs(real), async (line) => {
    await using server = await startServer({ config: { requirepass: 'secret' } });
    const args = `-p PORT ${line}`.replaceAll('PORT', String(server.port)).split(' ');
    expect(await standIn(args)).toEqual(await outputOfReal(real, args, INPUT));
  });

  it.each([
    ['--scan', ''],
    ['--scan --pattern {b}1* --no-raw', ''],
    ['get KEY', ''],
    ['-c set KEY 1', ''],
    ['-c', 'set KEY 1\nget KEY\nget {b}1\n'],
    ['-x echo', 'two\nlines\n'],
    ['--pipe', 'SET b 1\r\n*2\r\n$3\r\nGET\r\n$1\r\nb\r\n'],
    ['--pipe', 'nope\nPING'],
    ['--eval SCRIPT b , one , two', ''],
    ['-c --eval SCRIPT KEY', ''],
    ['--eval none.lua', ''],
  ])(
    'prints what the real one prints on a cluster for %s with the input %j',
    needs(real),
    async (line, text) => {
      await using cluster = await startCluster(2, 0);
      const node = cluster.nodeForSlot(0);
      await node.command('MSET', ...Array.from({ length: 30 }, (_, index) => [`{b}${index}`, '1']).flat());
      const filled = (words: string): string =>
        words
          .replaceAll('KEY', keyForSlot(16_000))
          .replace('SCRIPT', join(import.meta.dirname, 'programs/arguments.lua'));
      const args = `-p ${node.port} ${line}`.split(' ').map(filled);
      expect(await standIn(args, '7.0', filled(text))).toEqual(await outputOfReal(real, args, filled(text)));
    },
  );

  it.each([
    ['7.0', '99999', 'Could not connect to Redis at 127.0.0.1:99999: Connection refused\n'],
    ['7.2', '99999', 'Invalid server port.\n'],
    ['8.8', 'abc', 'Could not connect to Redis at 127.0.0.1:0: Connection refused\n'],
    ['valkey-9.1', 'abc', 'Invalid server port.\n'],
  ] as const)('rejects, as the redis-cli of %s does, the port %s', async (version, port, stderr) => {
    expect(await standIn(['-p', port, 'ping'], version)).toEqual({ code: 1, stdout: '', stderr });
  });

  it.each([
    ['--bigkeys', '--bigkeys'],
    ['--cluster', '--cluster'],
    ['--cluster check localhost:7000', '--cluster check'],
    ['--cluster create a:1 b:1 c:1', '--cluster in a container'],
    ['-u rediss://localhost ping', 'TLS'],
    ['subscribe news', 'SUBSCRIBE'],
    ['help get', 'HELP'],
  ])('refuses %s, and names it in the error', async (line, name) => {
    expect(await standIn(line.split(' '))).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`does not have ${name}.`),
    });
  });
});
