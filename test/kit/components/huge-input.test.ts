/** Values that are too deep or too many get our error, and break nothing else. */
import { expect, it } from 'vitest';
import { toJson } from '../../../src/api/value-codec.js';
import { parseJson } from '../../../src/base/json.js';
import { startCluster, startServer } from '../../../src/index.js';
import { errorMatching, openSocket, readFromSocket } from './testkit.js';

const TOO_DEEP = 'more than 500 levels deep';
const NESTED = 'local t = 1 for i = 1, tonumber(ARGV[1]) do t = { t } end return t';

function selfContaining(): never[] {
  const items: unknown[] = [];
  items.push(items, items);
  return items as never[];
}

it.each([
  ['contains itself', 'local t = {} t[1] = t return t'],
  ['is one level too deep', NESTED],
])('a reply that %s fails only its own command', async (_, script) => {
  await using server = await startServer();
  const { primary } = server;
  await primary.command('SELECT', 3);
  const [deep, next] = await Promise.allSettled([
    primary.command('EVAL', script, 0, 501),
    primary.command('CLIENT', 'INFO'),
  ]);
  expect(deep).toMatchObject({ reason: errorMatching('COMMAND_FAILED', TOO_DEEP) });
  expect(next).toMatchObject({ value: expect.stringContaining(' db=3 ') });
});

it('a reply of 500 levels is returned, and can be sent to another process', async () => {
  await using server = await startServer();
  const reply = await server.primary.command('EVAL', NESTED, 0, 500);
  expect(JSON.stringify(toJson('command()', reply, () => undefined))).toBe(
    `${'['.repeat(500)}1${']'.repeat(500)}`,
  );
});

it("push(), a fault's handler and a remote call refuse a value that contains itself", async () => {
  await using server = await startServer();
  const refusal = expect.objectContaining(errorMatching('INVALID_ARGUMENT', TOO_DEEP));
  expect(() => server.push(['deep', selfContaining()])).toThrow(refusal);
  expect(() => toJson('push()', selfContaining(), () => undefined)).toThrow(refusal);
  server.inject({ handler: selfContaining }, { command: 'PING' });
  const socket = await openSocket(server.port);
  socket.write('PING\r\n');
  expect(await readFromSocket(socket, 80)).toContain('a value contains itself');
});

it.each([
  ['a million shards', new Array(1e6).fill({ slots: [] }), 'layout has 1000000 masters'],
  ['a million ranges', [{ slots: new Array(1e6).fill([0, 0]) }], 'more ranges than the 16384 slots'],
])('a layout of %s is refused', async (_, layout, problem) => {
  await expect(startCluster({ layout })).rejects.toMatchObject(errorMatching('INVALID_ARGUMENT', problem));
});

it('JSON with millions of empty objects is refused before it is parsed', () => {
  expect(() => parseJson('push()', 'the body', `[${'{},'.repeat(3e6)}`)).toThrow(
    'the body has more than 2000000 objects and arrays',
  );
});
