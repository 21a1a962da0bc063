/** Values that are sent to another process arrive unchanged, whatever names clients have chosen. */
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { fromJson, toJson } from '../../../../src/api/value-codec.js';

const there = (value: unknown): unknown => JSON.parse(JSON.stringify(toJson('x', value, () => undefined)));
const andBack = (value: unknown): unknown =>
  fromJson(there(value), (tag) => {
    throw new Error(`taken for ${tag}`);
  });

it.each([
  [{ $5: 3 }],
  [{ $node: 1 }],
  [{ $object: [{ $map: 1 }] }],
  [JSON.parse('{"__proto__":1,"b":2}') as object],
  [new Map([['$a', new Date(5)]])],
  [{ pattern: /a+/gi, number: Number.NaN, big: 5n }],
])('%o is unchanged after encoding to JSON and decoding', (value) => {
  expect(andBack(value)).toEqual(value);
});

it('a Uint8Array from another vm context is encoded as bytes, and decoded as a Buffer', () => {
  expect(andBack(runInNewContext('new Uint8Array([0, 255])'))).toEqual(Buffer.from([0, 255]));
});
