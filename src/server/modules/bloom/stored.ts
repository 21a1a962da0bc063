/** The size limit of the probabilistic types, and the checks for values that come from RDB data or chunks. */
import type { ModuleReader, ModuleType, ModuleValue } from '../../keyspace/values/module-value.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';

/** The most bytes that one filter or sketch may allocate. */
export const MAX_BYTES = 256 * 2 ** 20;

export function assertValidRdbValue(isValid: boolean): void {
  if (!isValid) throw new RdbFormatError('Broken module data');
}

/**
 * Declares a value type that loads only the encoding version that Redis 8.8 writes, because we do not know the layout
 * and hash function of other versions.
 */
export function defineModuleType(
  name: string,
  encodingVersion: number,
  read: (fields: ModuleReader) => ModuleValue,
): ModuleType {
  return {
    name,
    encodingVersion,
    allowsCopy: false,
    read(fields, version) {
      if (version === encodingVersion) return read(fields);
      throw new RdbFormatError(`Cannot load a ${name} value of encoding version ${version}`);
    },
  };
}

export function isWithin(value: number, min: number, max = Number.MAX_SAFE_INTEGER): boolean {
  return Number.isInteger(value) && value >= min && value <= max;
}

export function bytesOfCounters(counters: Uint32Array): Uint8Array {
  return new Uint8Array(counters.buffer);
}

export function readBytes(fields: ModuleReader, length: number): Uint8Array<ArrayBuffer> {
  const bytes = fields.bytes();
  assertValidRdbValue(length > 0 && bytes.length === length);
  return new Uint8Array(bytes);
}

export function readCounters(fields: ModuleReader, count: number): Uint32Array {
  return new Uint32Array(readBytes(fields, 4 * count).buffer);
}
