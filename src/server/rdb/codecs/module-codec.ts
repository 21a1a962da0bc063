/** Values of modules in RDB data (type 7): a module id, fields that each begin with their kind, and an end mark. */
import type {
  ModuleReader,
  ModuleType,
  ModuleValue,
  ModuleWriter,
} from '../../keyspace/values/module-value.js';
import { asBuffer } from '../../resp/byte-string.js';
import { RdbFormatError } from '../rdb-format-error.js';
import type { RdbReader } from '../rdb-reader.js';
import { RdbWriter } from '../rdb-writer.js';
import type { ValueLimits } from '../value-codec.js';

const FIELD = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;

/** A module id has 6 bits for each of the 9 characters of the type name, then 10 bits of encoding version. */
const ID_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

function moduleIdOf({ name, encodingVersion }: ModuleType): bigint {
  const letters = [...name].reduce((id, letter) => (id << 6n) | BigInt(ID_CHARACTERS.indexOf(letter)), 0n);
  return (letters << 10n) | BigInt(encodingVersion);
}

export function typeNameOfModuleId(id: bigint): string {
  return Array.from(
    { length: 9 },
    (_, index) => ID_CHARACTERS[Number((id >> BigInt(58 - 6 * index)) & 63n)],
  ).join('');
}

export function readModuleValue(reader: RdbReader, { moduleTypeOf }: ValueLimits): ModuleValue | null {
  const id = reader.length64();
  const name = typeNameOfModuleId(id);
  const type = moduleTypeOf?.(name);
  if (type === undefined)
    throw new RdbFormatError(
      `The RDB file contains module data I can't load: no matching module type '${name}'`,
    );
  const next = (kind: number): RdbReader => {
    if (reader.byte() !== kind) throw new RdbFormatError('Broken module data');
    return reader;
  };
  const fields: ModuleReader = {
    number: () => next(FIELD.unsigned).len(),
    number64: () => next(FIELD.unsigned).length64(),
    count: () => next(FIELD.unsigned).count(2),
    signed: () => BigInt.asIntN(64, next(FIELD.signed).length64()),
    float: () => asBuffer(next(FIELD.float).bytes(4)).readFloatLE(0),
    double: () => next(FIELD.double).doubleLE(),
    string: () => next(FIELD.string).string(),
    bytes: () => next(FIELD.string).blob(),
  };
  const value = type.read(fields, Number(id & 1023n));
  next(FIELD.end);
  return value;
}

/** Skips the fields of any module, and their end mark (rdbLoadCheckModuleValue in rdb.c). */
export function skipModuleFields(reader: RdbReader, skipString: () => unknown = () => reader.blob()): void {
  for (let kind = reader.byte(); kind !== FIELD.end; kind = reader.byte()) {
    if (kind === FIELD.signed || kind === FIELD.unsigned) reader.len();
    else if (kind === FIELD.float) reader.bytes(4);
    else if (kind === FIELD.double) reader.bytes(8);
    else if (kind === FIELD.string) skipString();
    else throw new RdbFormatError('Broken module data');
  }
}

export function writeModuleValue(value: ModuleValue, writer: RdbWriter): void {
  const next = (kind: number): RdbWriter => {
    writer.byte(kind);
    return writer;
  };
  const fields: ModuleWriter = {
    number: (number) => next(FIELD.unsigned).len(number),
    number64: (number) => next(FIELD.unsigned).length64(number),
    signed: (number) => next(FIELD.signed).length64(BigInt.asUintN(64, number)),
    float(number) {
      const bytes = Buffer.alloc(4);
      bytes.writeFloatLE(number);
      next(FIELD.float).bytes(bytes);
    },
    double: (number) => next(FIELD.double).doubleLE(number),
    string: (text) => next(FIELD.string).string(text),
    bytes: (bytes) => next(FIELD.string).blob(bytes),
  };
  writer.length64(moduleIdOf(value.moduleType));
  value.write(fields);
  next(FIELD.end);
}

/** The uncompressed RDB encoding of a module value. */
export function moduleValueBytes(value: ModuleValue): Uint8Array {
  const writer = new RdbWriter(false);
  writeModuleValue(value, writer);
  return writer.finish();
}
