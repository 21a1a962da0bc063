/** Finds the codec of a value, or of an RDB type. */

import type { ArrayValue } from '../keyspace/values/array-value.js';
import type { ModuleValue } from '../keyspace/values/module-value.js';
import { type StoredValue, typeOfValue } from '../keyspace/values/stored-value.js';
import { readArray, writeArray } from './codecs/array-codec.js';
import { hashCodec } from './codecs/hash-codec.js';
import { listCodec } from './codecs/list-codec.js';
import { readModuleValue, writeModuleValue } from './codecs/module-codec.js';
import { setCodec } from './codecs/set-codec.js';
import { sortedSetCodec } from './codecs/sorted-set-codec.js';
import { streamCodec } from './codecs/stream-codec.js';
import { stringCodec } from './codecs/string-codec.js';
import { RdbFormatError } from './rdb-format-error.js';
import type { RdbReader } from './rdb-reader.js';
import type { RdbWriter } from './rdb-writer.js';
import { RDB_TYPE, type RdbValueCodec, type ValueLimits } from './value-codec.js';

/** The build loads code on first use, so this function delays these codecs until the first value that is not a string. */
const collectionCodecs = (): readonly RdbValueCodec[] => [
  listCodec,
  setCodec,
  hashCodec,
  sortedSetCodec,
  streamCodec,
  // These wrappers delay loading the module and array codecs until they are used.
  {
    types: [RDB_TYPE.module2],
    handles: (value) => typeOfValue(value) === 'module',
    typeOf: () => RDB_TYPE.module2,
    read: (_type, reader, limits) => readModuleValue(reader, limits),
    write: (value, writer) => writeModuleValue(value as ModuleValue, writer),
  },
  {
    types: [RDB_TYPE.array],
    handles: (value) => typeOfValue(value) === 'array',
    typeOf: () => RDB_TYPE.array,
    read(type, reader, { arraySliceSize }) {
      if (arraySliceSize === undefined) throw new RdbFormatError(`Unknown RDB encoding type ${type}`);
      return readArray(reader, arraySliceSize);
    },
    write: (value, writer) => writeArray(value as ArrayValue, writer),
  },
];

let collections: readonly RdbValueCodec[] | undefined;

function findCodec(matches: (codec: RdbValueCodec) => boolean): RdbValueCodec | undefined {
  if (matches(stringCodec)) return stringCodec;
  collections ??= collectionCodecs();
  return collections.find(matches);
}

/** Reads a value of the given RDB type; null for an empty collection. Throws RdbFormatError. */
export function readValue(type: number, reader: RdbReader, limits: ValueLimits): StoredValue | null {
  const codec = findCodec(({ types }) => types.includes(type));
  if (codec === undefined) throw new RdbFormatError(`Unknown RDB encoding type ${type}`);
  return codec.read(type, reader, limits);
}

/** A value to write. Its RDB type is separate, because a file has the key between type and value. */
export interface WritableValue {
  readonly type: number;
  write(writer: RdbWriter): void;
}

export function writableValue(value: StoredValue, rdbVersion: number): WritableValue {
  const codec = findCodec((candidate) => candidate.handles(value));
  if (codec === undefined) throw new TypeError('a value of this type has no RDB codec');
  return {
    type: codec.typeOf(value, rdbVersion),
    write: (writer) => codec.write(value, writer, rdbVersion),
  };
}
