/** The same bytes to a real redis-server and to the decoder: the same requests are run, the same errors end them. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { since } from '../../../src/server/releases/since.js';
import { toLowerAscii } from '../../../src/server/resp/byte-string.js';
import { unknownCommand, wrongArity } from '../../../src/server/resp/errors/index.js';
import { PONG, type Reply } from '../../../src/server/resp/reply.js';
import { encodeReply } from '../../../src/server/resp/reply-encoder.js';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';
import { Random } from '../../../src/server/time/random.js';
import { describeParity, type RealRedis, startRealRedis } from '../../support/real-redis.js';
import { decodeAll, inPieces } from './decode-all.js';
import { damaged, randomStream } from './random-stream.js';
import { rawExchange } from './raw-exchange.js';

/** What a server with only PING and ECHO would write. */
function expectedOutput(version: RedisVersion, chunks: readonly string[], authenticated = true): string {
  const { requests, error } = decodeAll(chunks, { authenticated }, version);
  const replies = requests.map((argv) => encodeReply(answer(version, argv), 2)).join('');
  return error === null ? replies : `${replies}-${error}\r\n`;
}

function answer(version: RedisVersion, [name = '', ...args]: string[]): Reply {
  const command = toLowerAscii(name);
  if (command === 'ping' && args.length === 0) return PONG;
  if ((command === 'ping' || command === 'echo') && args.length === 1) return args[0]!;
  return command === 'ping' || command === 'echo' ? wrongArity(command) : unknownCommand(version, name, args);
}

const silencesLateErrors = since({ redis: '8.6.0' });

const word = 'x'.repeat(60_000);
const streams = [
  `PING\r\n\r\n   \r\nECHO "a\\x00b"\n${encodeRequest(['ECHO', '\0\xff'])}*0\r\n*-1\r\nPING\n`,
  'ECHO a"b c"\r\nECHO a\\nb\r\nECHO \va\vb\r\nECHO ""\r\n',
  'ECHO "a" "b\r\nPING\r\n',
  'ECHO "a"b\r\n',
  "ECHO 'a\\'b' \r\nECHO 'x",
  `${encodeRequest(['PING'])}*x\r\nPING\r\n`,
  '*1\r\n$4\r\nPING--*1x$4\r\nPING\r\n',
  '*1\rx$4\ryPINGab*1\r\n+4\r\n',
  '*1\r\n\r\n',
  '*1\r\n\n\r\n',
  '*1\r\n$-1\r\n',
  '*1\r\n$536870913\r\n',
  '*01\r\nPING\r\n',
  '*-0\r\n',
  '*2147483648\r\n',
  '*2147483647\r\n$1\r\na\r\n',
  '*-9223372036854775808\r\nPING\r\n',
  '*-9223372036854775809\r\nPING\r\n',
  'PI\0NG\r\nPING\r\n',
  '*1\0\r\n$4\r\nPING\r\n',
  `ECHO ${word}\r\n`,
  encodeRequest(['ECHO', word]),
];

describeParity('the request decoder against redis-server', () => {
  let server: RealRedis;
  let guarded: RealRedis;

  beforeAll(async () => {
    [server, guarded] = await Promise.all([startRealRedis(), startRealRedis()]);
    await guarded.command('CONFIG', 'SET', 'requirepass', 'secret');
  });

  afterAll(() => Promise.all([server?.stop(), guarded?.stop()]));

  it.each(streams.map((bytes) => ({ start: bytes.slice(0, 40), bytes })))(
    'answers $start the same',
    async ({ bytes }) => {
      expect(await rawExchange(server.port, bytes)).toBe(expectedOutput(server.ours, [bytes]));
    },
  );

  it.each(['*11\r\n', '*10\r\n', '*1\r\n$16385\r\n', '*1\r\n$16384\r\n'])(
    'answers %j the same before authentication',
    async (bytes) => {
      expect(await rawExchange(guarded.port, bytes)).toBe(expectedOutput(guarded.ours, [bytes], false));
    },
  );

  it.each(['x', '*', '*1\r\n$', 'a\0'])(
    'answers a line of 64 kB that begins with %j the same',
    async (start) => {
      // The line is no longer than needed. If redis-server closes with unread input, its last reply could be lost.
      const bytes = start.padEnd(64 * 1024 + 100, '1');
      // The server reads it in parts of 16 kB.
      const expected = expectedOutput(server.ours, inPieces(bytes, 16 * 1024));
      const isSilent = start === '*1\r\n$' && silencesLateErrors(server.ours);
      expect(expected).toMatch(isSilent ? /^$/ : /^-ERR Protocol error: too big /);
      expect(await rawExchange(server.port, bytes)).toBe(expected);
    },
  );

  it.each(Array.from({ length: 10 }, (_, seed) => seed))(
    'answers damaged streams the same (seed %i)',
    async (seed) => {
      const random = new Random(seed);
      const bytes = Array.from({ length: 50 }, () =>
        damaged(random, randomStream(random, 1 + random.below(6))),
      );
      const received = await Promise.all(bytes.map((stream) => rawExchange(server.port, stream)));
      expect(received).toEqual(bytes.map((stream) => expectedOutput(server.ours, [stream])));
    },
  );
});
