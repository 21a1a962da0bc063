/** 64-bit integers and large snapshots. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { tagLongIntegers } from '../../../../src/base/json.js';
import { SLOW } from '../../../support/slow.js';
import { openControlWithManualClock } from './control-client.js';

const ONE_NODE = { masters: 1, replicas: 0 };

it.each([
  [0n, 0],
  [1_000_000_000_000_001n, 1_000_000_000_000_001],
  [2n ** 53n - 1n, Number.MAX_SAFE_INTEGER],
  [2n ** 53n + 1n, '9007199254740993'],
  [2n ** 63n - 1n, '9223372036854775807'],
  [-(2n ** 63n), '-9223372036854775808'],
])('the HTTP API keeps every digit of the integer %s in arguments and replies', async (integer, reply) => {
  const { cluster, url, token } = await openControlWithManualClock(ONE_NODE);
  const node = cluster.nodeForSlot(0);
  const post = async (query: string, body: string | null = null): Promise<unknown> => {
    const target = new URL(`/v1/command?token=${token}&node=${node.port}${query}`, url);
    return await (await fetch(target, { method: 'POST', body })).json();
  };
  expect(await post('', `{"args": ["INCRBY", "a", ${integer}]}`)).toBe(reply);
  expect(await post(`&args=["INCRBY","b",${integer}]`)).toBe(reply);
  expect(await node.command('GET', 'a')).toBe(String(integer));
  expect(await node.command('BITFIELD', 'c', 'INCRBY', 'i64', 0, integer)).toEqual([reply]);
  expect(await node.commandBuffer('INCRBY', 'd', integer)).toEqual(
    typeof reply === 'string' ? Buffer.from(reply) : reply,
  );
});

it('tagLongIntegers() marks long integers in JSON, but no fractions, exponents or digits in strings', () => {
  const digits = fc.bigInt({ min: -(10n ** 25n), max: 10n ** 25n });
  const text = fc
    .array(fc.constantFrom('"', '\\', ' ', ',', '12345678901234567890'))
    .map((parts) => parts.join(''));
  const item = fc.oneof(
    digits.map((n) => [`${n}`, Number.isSafeInteger(Number(n)) ? Number(n) : { $bigint: `${n}` }]),
    digits
      .chain((n) => fc.constantFrom(`${n}.5`, `${n}e0`, `0.${n * n}`))
      .map((json) => [json, Number(json)]),
    text.map((value) => [JSON.stringify(value), value]),
  );
  fc.assert(
    fc.property(fc.array(item), (items) => {
      const json = `[${items.map(([source]) => source).join()}]`;
      expect(JSON.parse(tagLongIntegers(json))).toEqual(items.map(([, value]) => value));
    }),
    { seed: 1 },
  );
});

it('the HTTP API restores a snapshot that exceeds the body size limit of other routes', SLOW, async () => {
  const { cluster, url, token, call } = await openControlWithManualClock(ONE_NODE);
  const node = cluster.nodeForSlot(0);
  await node.command('SET', 'key', 'value', 'PX', 2n ** 62n);
  const saved = await call('snapshot');
  await cluster.flush();
  // Padding costs far less than 64 MiB of keys.
  const body = JSON.stringify({ saved }).padEnd(2 ** 26 + 1);
  const response = await fetch(new URL(`/v1/restore?token=${token}`, url), { method: 'POST', body });
  expect(response.status).toBe(200);
  expect(await node.command('GET', 'key')).toBe('value');
});
