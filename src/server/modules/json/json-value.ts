/** The value of a JSON key. */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import { decodeCbor, encodeCbor } from './cbor.js';
import { JsonError, throwJsonError } from './errors.js';
import { DOCUMENT_TOO_LARGE, MAX_DOCUMENT_BYTES, MAX_JSON_DEPTH, TOO_DEEP } from './limits.js';
import { parseJsonDocument } from './parse-json.js';
import { childOf, type PathMatch } from './select.js';
import { clone, depthOf, isArray, isObject, type Json, sizeOf } from './tree.js';
import { JSON_TYPE } from './type-name.js';

export const jsonType: ModuleType = {
  name: JSON_TYPE,
  encodingVersion: 4,
  allowsCopy: true,
  read(fields, version) {
    if (version === 4) return new JsonValue(decodeCbor(fields.bytes()));
    if (version !== 3) throw new RdbFormatError(`Can't load JSON of encoding version ${version}`);
    // Encoding version 3, from earlier releases of the module, stores the JSON text.
    try {
      return new JsonValue(parseJsonDocument(fields.string()));
    } catch (error) {
      throw error instanceof JsonError ? new RdbFormatError(`Broken JSON value: ${error.message}`) : error;
    }
  },
};

export class JsonValue extends ModuleValue {
  readonly moduleType = jsonType;
  root: Json;

  constructor(root: Json) {
    super();
    this.root = root;
  }

  get bytes(): number {
    return sizeOf(this.root);
  }

  copy(): JsonValue {
    return new JsonValue(clone(this.root));
  }

  write(fields: ModuleWriter): void {
    fields.bytes(encodeCbor(this.root));
  }

  /**
   * The current value at the location of a match, which a change to an earlier match may have replaced or
   * removed.
   */
  current({ parent, key }: PathMatch): Json | undefined {
    return parent === null ? this.root : childOf(this.current(parent), key);
  }

  /**
   * Sets the value at a match, or adds it as a new member. @returns false if the parent or array index is gone.
   */
  put({ parent, key }: PathMatch, value: Json): boolean {
    const container = parent === null ? undefined : this.current(parent);
    if (parent === null) this.root = value;
    else if (isObject(container) && typeof key === 'string') container.set(key, value);
    else if (isArray(container) && typeof key === 'number' && key < container.items.length)
      container.set(key, value);
    else return false;
    return true;
  }

  /**
   * Throws if putting `values` at each of `places` (or `levels` below it) would exceed the size or depth limit.
   * @param pendingBytes the bytes that the same command adds elsewhere.
   * @returns the most that the document can grow by.
   */
  checkRoom(places: readonly PathMatch[], values: readonly Json[], levels = 0, pendingBytes = 0): number {
    const bytes = values.reduce<number>((sum, value) => sum + sizeOf(value), 0);
    const growth = places.reduce((sum, { key }) => sum + bytes + sizeOf(key), 0);
    if (this.bytes + pendingBytes + growth > MAX_DOCUMENT_BYTES) throwJsonError(DOCUMENT_TOO_LARGE);
    const depth = levels + values.reduce<number>((deepest, value) => Math.max(deepest, depthOf(value)), 0);
    for (const place of places) {
      let total = depth;
      for (let at = place.parent; at !== null; at = at.parent) total++;
      if (total > MAX_JSON_DEPTH) throwJsonError(TOO_DEEP);
    }
    return growth;
  }
}
