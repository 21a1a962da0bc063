/** What the Keys tab of the web UI needs from one database of one master. */
import type { ByteString } from '../../../server/resp/byte-string.js';

/** The number of keys, or of elements of a value, on one page. */
export const PAGE_SIZE = 50;
/** The number of bytes at which a string or a JSON document is truncated. */
export const MAX_VALUE_BYTES = 65_536;

export interface KeyTypeAndTtl {
  /** The type as TYPE names it. */
  readonly type: string;
  /** Null for a key that does not expire. */
  readonly ttlMs: number | null;
}

/**
 * A part of a value. `size` is that of the whole value: the bytes of a text, or the elements of a collection.
 * A row is an element of a list or set, a field and its value, a member and its score, or a stream ID with
 * its fields and values.
 */
export type ValuePage =
  | { readonly size: number; readonly text: ByteString }
  | { readonly size: number; readonly rows: readonly (readonly ByteString[])[] };

/** The methods throw a RedisTestClusterError if the node refuses to answer. */
export interface KeyReader {
  names(pattern: ByteString, slot?: number): Promise<readonly ByteString[]>;
  /** Returns null if the key does not exist. */
  facts(name: ByteString): Promise<KeyTypeAndTtl | null>;
  /** Reads one page of elements, or the beginning of a text. Returns null for a type that is not shown. */
  part(name: ByteString, type: string, offset: number): Promise<ValuePage | null>;
  close(): void;
}

/** The offset of the page to show. It is the last page if the requested one is past the end. */
export function pageOffset(requested: number, size: number): number {
  return requested < size ? requested : Math.max(0, Math.ceil(size / PAGE_SIZE) - 1) * PAGE_SIZE;
}
