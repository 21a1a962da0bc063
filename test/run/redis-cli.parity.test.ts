/** The stand-in for redis-cli prints and returns what the real one does. */
import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { startServer } from '../../src/index.js';
import { redisCli } from '../../src/run/stand-ins/launcher/redis-cli.js';
import { systemWords } from '../../src/server/io/system-words.js';
import type { RedisVersion } from '../../src/server/releases/releases.js';
import { needs, redisCli as realCli } from '../support/needs.js';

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

async function standIn(args: readonly string[], version: RedisVersion = '7.0'): Promise<object> {
  const printed = { stdout: '', stderr: '' };
  const printer = (stream: keyof typeof printed) => (text: string) => {
    printed[stream] += text;
  };
  const code = await redisCli(args, {
    ...{ version, password: undefined, isTty: false, readInput: () => INPUT },
    ...{ print: printer('stdout'), printError: printer('stderr') },
    connect: ({ host, port }, onData, onClose) =>
      new Promise((resolve) => {
        const socket = connect(port, host, () =>
          resolve({ write: (bytes) => socket.write(bytes, 'latin1'), close: () => socket.destroy() }),
        );
        socket.setEncoding('latin1').on('data', onData).on('close', onClose);
        socket.on('error', (error) => resolve(systemWords(error)));
      }),
  });
  return { code, ...printed };
}

describe('the stand-in for redis-cli', () => {
  it.each(CALLS)('prints what the real one prints for %s', needs(real), async (line) => {
    await using server = await startServer({ config: { requirepass: 'secret' } });
    const args = `-p PORT ${line}`.replaceAll('PORT', String(server.port)).split(' ');
    const expected = await new Promise((resolve) => {
      const child = execFile(real.path, args, { encoding: 'latin1' }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, stdout, stderr }),
      );
      child.stdin?.on('error', () => undefined).end(INPUT);
    });
    expect(await standIn(args)).toEqual(expected);
  });

  it.each([
    ['7.0', '99999', 'Could not connect to Redis at 127.0.0.1:99999: Connection refused\n'],
    ['7.2', '99999', 'Invalid server port.\n'],
    ['8.8', 'abc', 'Could not connect to Redis at 127.0.0.1:0: Connection refused\n'],
    ['valkey-9.1', 'abc', 'Invalid server port.\n'],
  ] as const)('of %s rejects the port %s', async (version, port, stderr) => {
    expect(await standIn(['-p', port, 'ping'], version)).toEqual({ code: 1, stdout: '', stderr });
  });

  it.each([
    ['--scan', '--scan'],
    ['--cluster create', '--cluster'],
    ['-u rediss://localhost ping', 'TLS'],
    ['subscribe news', 'SUBSCRIBE'],
    ['help get', 'HELP'],
  ])('refuses %s by name', async (line, name) => {
    expect(await standIn(line.split(' '))).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(`does not have ${name}.`),
    });
  });
});
