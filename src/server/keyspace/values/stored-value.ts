/** What a key may hold. A new built-in type joins this union; a module's type extends ModuleValue. */

import type { ArrayValue } from './array-value.js';
import type { HashValue } from './hash-value.js';
import type { ListValue } from './list-value.js';
import type { ModuleValue } from './module-value.js';
import type { SetValue } from './set-value.js';
import type { SortedSetValue } from './sorted-set-value.js';
import type { StreamValue } from './stream-value.js';
import { copyOfString, type StringValue, stringEncodingOf } from './string-value.js';

export type StoredValue =
  | StringValue
  | ListValue
  | SetValue
  | HashValue
  | SortedSetValue
  | StreamValue
  | ModuleValue
  | ArrayValue;

export type ValueType = 'string' | 'list' | 'set' | 'hash' | 'zset' | 'stream' | 'module' | 'array';

export function typeOfValue(value: StoredValue): ValueType {
  return typeof value === 'string' ? 'string' : value.type;
}

/** The type's name, as TYPE replies. */
export function typeNameOf(value: StoredValue): string {
  return isModuleValue(value) ? value.moduleType.name : typeOfValue(value);
}

export function isModuleValue(value: StoredValue): value is ModuleValue {
  return typeof value !== 'string' && value.type === 'module';
}

export function isStringValue(value: StoredValue): value is StringValue {
  return typeof value === 'string' || value.type === 'string';
}

/** The encoding's name, before OBJECT ENCODING adapts it to the release. */
export function encodingOfValue(value: StoredValue): string {
  return isStringValue(value) ? stringEncodingOf(value) : value.encoding;
}

/** A deep copy with the same encoding. */
export function copyOfValue(value: StoredValue): StoredValue {
  return isStringValue(value) ? copyOfString(value) : value.copy();
}
