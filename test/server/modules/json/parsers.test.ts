/** Seeded fuzzing of the parsers of JSON text, paths and CBOR, and the bookkeeping of document sizes. */
import { expect, test } from 'vitest';
import { decodeCbor, encodeCbor } from '../../../../src/server/modules/json/cbor.js';
import { JsonError } from '../../../../src/server/modules/json/errors.js';
import { JsonValue } from '../../../../src/server/modules/json/json-value.js';
import { parseJsonDocument } from '../../../../src/server/modules/json/parse-json.js';
import { parsePath } from '../../../../src/server/modules/json/parse-path.js';
import { printJson } from '../../../../src/server/modules/json/print-json.js';
import { select } from '../../../../src/server/modules/json/select.js';
import { clone, isArray, isObject } from '../../../../src/server/modules/json/tree.js';
import { RdbFormatError } from '../../../../src/server/rdb/rdb-format-error.js';
import { Random } from '../../../../src/server/time/random.js';

const SEEDS = [1, 2, 3];
const ROUNDS = 1000;
const SCALARS = [
  'null',
  'true',
  'false',
  '0',
  '-7',
  '300',
  '70000',
  '5000000000',
  '1.5',
  '0.1',
  '-2e-3',
  '""',
  '"a\\n\\"b"',
];
const PATHS = [
  '$..a',
  '$.*[0,-1]',
  '.a["b"]',
  '$..[1:-1:2]',
  "$[?(@.a>=1&&(@[0]!='x'||$.b))]",
  '$..[?@=~"^a+(b|c)"]',
];

const pick = <Item>(random: Random, items: ArrayLike<Item>): Item => items[random.below(items.length)]!;

function randomText(random: Random, depth = 3): string {
  const kind = depth === 0 ? 0 : random.below(3);
  if (kind === 0) return pick(random, SCALARS);
  const items = Array.from({ length: random.below(5) }, () => randomText(random, depth - 1));
  return kind === 1
    ? `[${items.join(', ')}]`
    : `{${items.map((item) => `"${pick(random, 'abc')}":${item}`)}}`;
}

function damaged(random: Random, text: string): string {
  const at = random.below(text.length + 1);
  return (
    text.slice(0, at) + pick(random, ['', ...'[]{}(),:."\'\\-+*?@$ 01e\n']) + text.slice(at + random.below(3))
  );
}

function attempt<Result>(run: () => Result, expected: new (message: string) => Error): Result | 'refused' {
  try {
    return run();
  } catch (error) {
    if (error instanceof expected) return 'refused';
    throw error;
  }
}

/** Twelve digits, because Redis rounds long floats differently. */
const natively = (text: string): unknown =>
  JSON.parse(text, (_, value) => {
    if (typeof value !== 'number') return value;
    if (!Number.isFinite(value)) throw new SyntaxError('out of range');
    return Number(value.toPrecision(12));
  });

test.each(SEEDS)('the JSON parser accepts and refuses the same texts as JSON.parse (seed %i)', (seed) => {
  const random = new Random(seed);
  for (let round = 0; round < ROUNDS; round++) {
    const text = damaged(random, randomText(random));
    const ours = attempt(() => natively(printJson(parseJsonDocument(text))), JsonError);
    expect(ours, text).toEqual(attempt(() => natively(text), SyntaxError));
  }
});

test.each(SEEDS)('a damaged JSON path is refused or selects values of the document (seed %i)', (seed) => {
  const random = new Random(seed);
  let refused = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const document = new JsonValue(parseJsonDocument(randomText(random)));
    const path = damaged(random, pick(random, PATHS));
    const matches = attempt(() => select(document.root, parsePath(path)), JsonError);
    if (matches === 'refused') refused++;
    else
      expect(
        matches.every((match) => document.current(match) === match.value),
        path,
      ).toBe(true);
  }
  expect(refused).toBeGreaterThan(ROUNDS / 10);
  expect(refused).toBeLessThan(ROUNDS * 0.9);
});

test.each(SEEDS)('CBOR keeps a document, and damaged CBOR throws only RdbFormatError (seed %i)', (seed) => {
  const random = new Random(seed);
  for (let round = 0; round < ROUNDS; round++) {
    const value = parseJsonDocument(randomText(random));
    const bytes = encodeCbor(value);
    expect(printJson(decodeCbor(bytes))).toBe(printJson(value));
    expect(() => decodeCbor(bytes.subarray(0, -1))).toThrow(RdbFormatError);
    bytes[random.below(bytes.length)] = random.below(256);
    attempt(() => decodeCbor(bytes), RdbFormatError);
  }
});

test.each(SEEDS)('the size of a JSON document stays exact through changes (seed %i)', (seed) => {
  const random = new Random(seed);
  const document = new JsonValue(parseJsonDocument('{"a":[],"b":{}}'));
  for (let round = 0; round < 300; round++) {
    const match = pick(random, [...select(document.root, []), ...select(document.root, parsePath('$..*'))]);
    const { value } = match;
    const fresh = parseJsonDocument(randomText(random, 2));
    if (isArray(value) && round % 3 === 0) value.removeAll(new Set([0, 2]));
    else if (isArray(value)) value.insert(0, [fresh]);
    else if (isObject(value) && round % 3 === 0) value.delete(pick(random, 'abc'));
    else if (isObject(value)) value.set(pick(random, 'abcdefghijklmn'), fresh);
    else document.put(match, fresh);
    expect(document.bytes).toBe(new JsonValue(clone(document.root)).bytes);
  }
});
