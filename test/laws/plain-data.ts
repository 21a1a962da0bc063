/** Random data for setData(), and the check that getData(), keys() and a real client read it back equal. */
import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import fc from 'fast-check';

const AWKWARD = [
  '',
  '__proto__',
  'constructor',
  'then',
  'length',
  '$bytes',
  '$stream',
  '$json',
  '7',
  '\ufffd',
  '\ufeff',
];

const text = fc.oneof(fc.constantFrom(...AWKWARD), fc.string({ unit: 'binary', maxLength: 6 }));
const bytes = fc
  .oneof(
    text,
    fc.uint8Array({ maxLength: 6 }),
    fc.integer().map(String),
    fc.string({ minLength: 70, maxLength: 90 }),
  )
  .map((content) => Buffer.from(content));
const BY_BYTES = { selector: (item) => (Array.isArray(item) ? item[0] : item).toString('hex') };
const pairsOf = (second, maxLength = 5) =>
  fc.uniqueArray(fc.tuple(bytes, second), { minLength: 1, maxLength, ...BY_BYTES });
const score = fc.double({ noNaN: true }).map((number) => number + 0);

/** Keys as `[name, [type, content]]`, with every string as a Buffer. */
const keyspaces = pairsOf(
  fc.oneof(
    fc.tuple(fc.constant('string'), bytes),
    fc.tuple(fc.constant('hash'), pairsOf(bytes)),
    fc.tuple(fc.constant('list'), fc.array(bytes, { minLength: 1 })),
    fc.tuple(fc.constant('set'), fc.uniqueArray(bytes, { minLength: 1, ...BY_BYTES })),
    fc.tuple(fc.constant('zset'), pairsOf(score)),
    fc.tuple(
      fc.constant('stream'),
      fc.array(fc.array(fc.tuple(bytes, bytes), { minLength: 1, maxLength: 3 }), { maxLength: 3 }),
    ),
  ),
  12,
);

const plain = (buffer: Buffer) => (isUtf8(buffer) ? buffer.toString() : buffer);

/** Python's `surrogateescape`, written without the product's regular expression. */
function nameOf(buffer: Buffer): string {
  if (buffer.length === 0) return '';
  const length = [1, 2, 3, 4].find((count) => isUtf8(buffer.subarray(0, count)));
  const first = length ? buffer.toString('utf8', 0, length) : String.fromCharCode(0xdc00 + buffer[0]);
  return first + nameOf(buffer.subarray(length ?? 1));
}

const objectOf = (pairs, convert = plain) =>
  Object.fromEntries(pairs.map(([name, value]) => [nameOf(name), convert(value)]));
const byName = (pairs) => pairs.toSorted(([one], [other]) => Buffer.compare(one, other));
const byScore = (pairs) =>
  byName(pairs).sort(([, one], [, other]) => Number(one > other) - Number(one < other));
const idOf = (index: number) => `${index + 1}-${index}`;

function streamFieldsOf(pairs) {
  const object = objectOf(pairs);
  const keepsAll =
    JSON.stringify(Object.keys(object)) === JSON.stringify(pairs.map(([name]) => nameOf(name)));
  return keepsAll ? object : pairs.map((pair) => pair.map(plain));
}

const PLAIN = {
  string: plain,
  hash: (pairs) => objectOf(pairs),
  list: (items) => items.map(plain),
  set: (items) => new Set(items.map(plain)),
  zset: (pairs) => new Map(pairs.map(([member, number]) => [plain(member), number])),
  stream: (items) => ({
    $stream: items.map((pairs, index) => ({ id: idOf(index), fields: streamFieldsOf(pairs) })),
  }),
};

const inPairs = (flat) => flat.flatMap((item, index) => (index % 2 === 0 ? [[item, flat[index + 1]]] : []));

/** For each type, what a client reads and what it should be. */
const READ = {
  string: async (redis, key, content) => [await redis.getBuffer(key), content],
  hash: async (redis, key, pairs) => {
    const [names, values] = [await redis.hkeysBuffer(key), await redis.hvalsBuffer(key)];
    return [byName(names.map((name, index) => [name, values[index]])), byName(pairs)];
  },
  list: async (redis, key, items) => [await redis.lrangeBuffer(key, 0, -1), items],
  set: async (redis, key, items) => [
    (await redis.smembersBuffer(key)).sort(Buffer.compare),
    items.toSorted(Buffer.compare),
  ],
  zset: async (redis, key, pairs) => [
    inPairs(await redis.zrangeBuffer(key, 0, -1, 'WITHSCORES')).map(([member, number]) => [
      member,
      Number(String(number).replace('inf', 'Infinity')),
    ]),
    byScore(pairs),
  ],
  stream: async (redis, key, items) => [
    await redis.xrangeBuffer(key, '-', '+'),
    items.map((pairs, index) => [Buffer.from(idOf(index)), pairs.flat()]),
  ],
};

/** Writes random keyspaces over each other, so that many keys replace one of another type. */
export async function checkPlainData(handle, redis, numRuns: number): Promise<void> {
  const property = fc.asyncProperty(keyspaces, keyspaces, async (first, second) => {
    const dataOf = (keys) => objectOf(keys, ([type, content]) => PLAIN[type](content));
    await handle.flush();
    await handle.setData(dataOf(first));
    await handle.setData(dataOf(second));
    const all = byName([
      ...new Map([...first, ...second].map((one) => [one[0].toString('hex'), one])).values(),
    ]);
    const data = await handle.getData();
    assert.deepStrictEqual(data, dataOf(all));
    assert.deepStrictEqual(Object.keys(data), Object.keys(dataOf(all)));
    assert.deepStrictEqual(
      await handle.keys(),
      all.map(([key]) => plain(key)),
    );
    for (const [key, [type, content]] of all) {
      assert.equal(await redis.type(key), type);
      const [actual, expected] = await READ[type](redis, key, content);
      assert.deepStrictEqual(actual, expected);
    }
  });
  await fc.assert(property, { numRuns });
  await checkOwnNames(handle);
}

/** keys() and getData() find a key by its exact name, even if that name as a glob pattern matches only other keys. */
async function checkOwnNames(handle): Promise<void> {
  await handle.flush();
  await handle.setData({ 'page?filter[tag]=a': 1, 'page?filtert=a': 2, 'App\\User': 3, 'open[': 4 });
  assert.deepStrictEqual(await handle.keys('page?filter[tag]=a'), ['page?filter[tag]=a', 'page?filtert=a']);
  assert.deepStrictEqual(await handle.getData('App\\User'), { 'App\\User': '3' });
  assert.deepStrictEqual(await handle.keys('open['), ['open[']);
  assert.deepStrictEqual(await handle.keys('page?filter[tag]=b'), []);
}
