import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodeListpack } from '../../../src/server/rdb/listpack.js';
import { RdbReader } from '../../../src/server/rdb/rdb-reader.js';
import { RdbWriter } from '../../../src/server/rdb/rdb-writer.js';
import { skipValue } from '../../../src/server/rdb/skip-value.js';
import { RDB_TYPE } from '../../../src/server/rdb/value-codec.js';

function skipped(elements: string[], compresses: boolean) {
  const writer = new RdbWriter(compresses);
  writer.blob(encodeListpack(elements));
  const reader = new RdbReader(writer.finish());
  const size = skipValue(RDB_TYPE.setListpack, reader);
  expect(reader.remaining).toBe(0);
  return size;
}

it('counts the elements of a listpack, also if it is compressed', () => {
  const element = fc.constantFrom('', '0', '70000', '\0\0\0\0', 'x'.repeat(100));
  fc.assert(
    fc.property(fc.array(element, { maxLength: 600, size: 'max' }), fc.boolean(), (elements, compresses) => {
      const { length } = encodeListpack(elements);
      expect(skipped(elements, compresses)).toMatchObject({ elements: elements.length, bytes: length });
    }),
  );
});

it('gives an upper bound for more elements than the header can count', () => {
  const { elements, bytes, decompressedBytes } = skipped(Array(70_000).fill('1'), true);
  expect(elements).toBeGreaterThanOrEqual(70_000);
  expect(decompressedBytes).toBe(bytes);
});
