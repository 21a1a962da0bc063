/** The JSON commands through a real client. The expected replies follow Redis 8.8. */
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../../../src/index.js';

async function start(replicas = 0) {
  const server = await startServer({ version: '8.8', modules: ['json'], replicas });
  const redis = new Redis(server.url, { protocol: 2 });
  onTestFinished(async () => {
    redis.disconnect();
    await server.stop();
  });
  /** Arguments are separated by spaces. An error is returned as `-message`. */
  const send = (line: string): Promise<unknown> => {
    const [name, ...args] = line.split(' ');
    return redis.call(name!, ...args).catch((error: Error) => `-${error.message}`);
  };
  return { server, redis, send };
}

const SHOP = '{"a":[{"p":3,"n":"Ann"},{"p":7.5,"n":"bob","t":true},{"n":"x"}],"i":[0,1,2,3],"a-b":null}';
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

const SESSIONS: Record<string, [command: string, reply: unknown][]> = {
  'keep integers apart from floats': [
    ['JSON.SET k $ [1.0,1E2,0.10,1e30,-0,9007199254740993,18446744073709551615,"é\\u00e9\\n"]', 'OK'],
    ['JSON.GET k', '[1.0,100.0,0.1,1e30,-0.0,9007199254740993,18446744073709551615,"éé\\n"]'],
    ['JSON.TYPE k $[0,5]', ['number', 'integer']],
    ['JSON.STRLEN k [-1]', 5],
    ['JSON.NUMINCRBY k $[5,0,7] 2', '[9007199254740995,3.0,null]'],
    ['JSON.NUMMULTBY k [5] 9999', '-ERR numeric overflow'],
    ['JSON.NUMPOWBY k [1] 0.5', '10.0'],
    ['JSON.SET k $ [0.1,0.2] FPHA FP16', 'OK'],
    ['JSON.GET k $..[0]', '[0.0999755859375]'],
    ['JSON.GET k', '[0.1,0.2]'],
  ],
  'match a filter if any value of its path matches': [
    ['JSON.SET k $ [{"id":1,"t":["a","b"]},{"id":2,"t":["b"]},{"id":3,"t":["c","a"]},{"id":4,"t":[]}]', 'OK'],
    ['JSON.GET k $[?(@.t[*]=="b")].id', '[1,2]'],
    ['JSON.GET k $[?("b"<@.t[*])].id', '[3]'],
    ['JSON.GET k $[?(@.t[*]=~"^a")].id', '[1,3]'],
    ['JSON.GET k $[?(@.t[*]==$[2].t[*])].id', '[1,3]'],
    ['JSON.GET k $[?(@.t[*])].id', '[1,2,3]'],
  ],
  'print an array of floats with the digits of its format': [
    ['JSON.SET k $ [0.0974024310708046]', 'OK'],
    ['JSON.GET k', '[0.09740243]'],
    ['JSON.GET k [0]', '0.0974024310708046'],
    ['JSON.SET k $ [256.25] FPHA FP64', 'OK'],
    ['JSON.GET k', '[256.25]'],
    ['JSON.SET k $ [256.25,0.1]', 'OK'],
    ['JSON.ARRPOP k', '0.1'],
    ['JSON.GET k', '[256.25]'],
    ['JSON.SET k $ [0.3171348760370165,12.67,19.21] FPHA BF16', 'OK'],
    ['JSON.GET k', '[0.316,12.7,19.3]'],
  ],
  'keep member order, and move the last member into a gap': [
    ['JSON.SET k . {"2":1,"1":2,"__proto__":3,"d":4}', 'OK'],
    ['JSON.DEL k $.2', 1],
    ['JSON.OBJKEYS k', ['d', '1', '__proto__']],
    ['JSON.OBJLEN k $', [3]],
    ['JSON.FORGET k $.*', 3],
    ['EXISTS k', 0],
  ],
  'select with both path syntaxes': [
    [`JSON.SET k $ ${SHOP}`, 'OK'],
    ['JSON.GET k $..p', '[3,7.5]'],
    ['JSON.GET k $.i[0:3:2]', '[0,2]'],
    ['JSON.GET k $.i.[2,0]', '[2,0]'],
    ['JSON.GET k $.a-b', '[null]'],
    ['JSON.GET k $.a[?(@.p>5&&@.n!="x")].n', '["bob"]'],
    ['JSON.GET k $.a[?(@.t||@.p==$.i[3])].n', '["Ann","bob"]'],
    ['JSON.GET k $.a[?(@.p!=3)].n', '["bob","x"]'],
    ['JSON.GET k $.a[?(@.n=~"(?i)^a")].p', '[3]'],
    ['JSON.GET k a[-1] .i[1]', '{"a[-1]":{"n":"x"},".i[1]":1}'],
    ['JSON.GET k INDENT _ NEWLINE | SPACE ~ $.a[2]', '[|_{|__"n":~"x"|_}|]'],
    ['JSON.GET k .missing', '-ERR Path does not exist'],
    ['JSON.MGET k none $.i[1]', ['[1]', null]],
    ['JSON.RESP k .a[1]', ['{', 'p', '7.5', 'n', 'bob', 't', 'true']],
    ['JSON.DEBUG MEMORY k $.i', [expect.any(Number)]],
  ],
  'change arrays, strings and booleans': [
    ['JSON.SET k $ {"a":[1,2],"s":"x","b":true}', 'OK'],
    ['JSON.ARRAPPEND k $.* 3 "four"', [4, null, null]],
    ['JSON.ARRINSERT k .a -1 null []', 6],
    ['JSON.ARRINSERT k .a 7 0', '-ERR index out of bounds'],
    ['JSON.ARRINDEX k $.a []', [4]],
    ['JSON.ARRINDEX k .a 1.0', -1],
    ['JSON.ARRPOP k .a', '"four"'],
    ['JSON.ARRTRIM k .a 1 -2', 3],
    ['JSON.ARRLEN k $.a', [3]],
    ['JSON.STRAPPEND k $.s "y"', [2]],
    ['JSON.TOGGLE k .b', 'false'],
    ['JSON.GET k', '{"a":[2,3,null],"s":"xy","b":false}'],
    ['JSON.CLEAR k $.*', 1],
    ['JSON.GET k .a', '[]'],
  ],
  'set and merge': [
    ['JSON.SET k $.a 1', '-ERR new objects must be created at the root'],
    ['JSON.MSET k $ {"a":1,"o":{"x":1}} j $ 2', 'OK'],
    ['JSON.SET k $.a 2 NX', null],
    ['JSON.SET k $.b 2 XX', null],
    ['JSON.SET k $.x.y 2', null],
    ['JSON.SET k $..new 2', '-Err wrong static path'],
    ['JSON.MERGE k $ {"o":{"x":null,"y":[1]},"c":3}', 'OK'],
    ['COPY k copy', 1],
    ['PEXPIRE k 1000000', 1],
    ['JSON.SET k $.o.y[0] 0', 'OK'],
    ['JSON.SET k $ 0', 'OK'],
    ['PERSIST k', 1],
    ['JSON.GET copy', '{"a":1,"o":{"y":[1]},"c":3}'],
  ],
  'change nothing on bad input': [
    ['JSON.SET k $ {"a":[]}', 'OK'],
    ['SET plain x', 'OK'],
    ['JSON.GET plain', '-Existing key has wrong Redis type'],
    ['JSON.SET k $ {bad', '-key must be a string at line 1 column 2'],
    ['JSON.MSET k $.a 1 k $.b [1,]', '-trailing comma at line 1 column 4'],
    ['JSON.ARRAPPEND k $.a 1 nul', '-EOF while parsing a value at line 1 column 3'],
    ['JSON.DEL k $.a[', expect.stringMatching(/^-Error occurred at position 4/)],
    [`JSON.SET k $ ${nested(100_000)}`, '-recursion limit exceeded at line 1 column 129'],
    [`JSON.ARRAPPEND k $.a ${nested(127)}`, '-ERR recursion limit exceeded'],
    [`JSON.GET k $[?${'('.repeat(100_000)}`, '-ERR recursion limit exceeded'],
    ['JSON.GET k', '{"a":[]}'],
    [`JSON.ARRAPPEND k $.a ${nested(126)}`, [1]],
    [`JSON.SET many $ [${'0,'.repeat(999)}0]`, 'OK'],
    [`JSON.SET many $[*] "${'x'.repeat(300_000)}"`, expect.stringContaining('more than 256 MB')],
    ['JSON.GET many [0]', '0'],
  ],
};

describe('JSON commands', () => {
  test.each(Object.keys(SESSIONS))('%s', async (title) => {
    const { send } = await start();
    for (const [command, reply] of SESSIONS[title]!)
      expect(await send(command), command.slice(0, 80)).toEqual(reply);
  });

  test('give RESP3 replies that node-redis reads', async () => {
    const { server } = await start();
    const client = await createClient({ url: server.url, RESP: 3 }).connect();
    try {
      await client.json.set('k', '$', { n: 1, list: [true, 'x'] });
      expect(await client.sendCommand(['JSON.NUMINCRBY', 'k', '$.*', '0.5'])).toEqual([1.5, null]);
      expect(await client.sendCommand(['JSON.TYPE', 'k', '$.n'])).toEqual([['number']]);
      expect(await client.sendCommand(['JSON.GET', 'k', 'FORMAT', 'EXPAND', '$.list'])).toEqual([
        [[true, 'x']],
      ]);
      expect(await client.json.get('k')).toEqual({ n: 1.5, list: [true, 'x'] });
    } finally {
      client.destroy();
    }
  });

  test.each(['FP16', 'BF16', 'FP32', 'FP64'])(
    'keep the format %s through DUMP and RESTORE',
    async (format) => {
      const { redis, send } = await start();
      await send(`JSON.SET k $ [19.25,256.25,0.31640625] FPHA ${format}`);
      await redis.restore('restored', 0, await redis.dumpBuffer('k'));
      expect(await send('JSON.GET restored')).toBe(await send('JSON.GET k'));
    },
  );

  test('notify and replicate only when they change something', async () => {
    const { server, redis, send } = await start(1);
    const listener = redis.duplicate();
    const events: string[] = [];
    listener.on('message', (_, event) => events.push(event));
    await send('CONFIG SET notify-keyspace-events Kd');
    await listener.subscribe('__keyspace@0__:k');
    for (const line of ['SET k $ {"a":[]}', 'ARRPOP k .a', 'DEL k $.b', 'ARRAPPEND k .a 1.0'])
      await send(`JSON.${line}`);
    await redis.wait(1, 0);
    await listener.ping();
    listener.disconnect();
    expect(events).toEqual(['json.set', 'json.arrappend']);
    expect(await server.replicas[0]!.command('JSON.GET', 'k')).toBe('{"a":[1.0]}');
  });

  test.each([
    ['[-1,2,3,4,300]', '078145e25238df912c04050dd84d4affff0200030004002c01000e004169f6332d3292c9'],
    ['[0.5,1.5,2.25]', '078145e25238df912c040509d854460038003e8040000e00a686e069f90a54d8'],
    ['{"n":4}', '078145e25238df912c040504a1616e04000e00cc79c83217728950'],
  ])('restore and dump %s with the bytes of Redis', async (text, hex) => {
    const { redis, send } = await start();
    await redis.restore('restored', 0, Buffer.from(hex, 'hex'));
    expect(await send('JSON.GET restored')).toBe(text);
    await send(`JSON.SET k $ ${text}`);
    expect((await redis.dumpBuffer('k')).toString('hex')).toBe(hex);
  });
});
