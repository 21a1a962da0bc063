/**
 * A key with its value, in the form that setData() and getData() use between processes. An entry names its
 * type, because JSON cannot tell a list from a set, or a hash from a sorted set.
 */
import type { Text } from './text.js';

export type Pair = readonly [name: Text, value: Text];

export interface StreamItem {
  /** Absent if the server is to generate it. */
  readonly id?: string;
  readonly fields: readonly Pair[];
}

export type Entry = { readonly key: Text } & (
  | { readonly type: 'string'; readonly value: Text }
  | { readonly type: 'hash'; readonly value: readonly Pair[] }
  | { readonly type: 'list' | 'set'; readonly value: readonly Text[] }
  | { readonly type: 'zset'; readonly value: readonly (readonly [member: Text, score: number])[] }
  | { readonly type: 'stream'; readonly value: readonly StreamItem[] }
  // The value is JSON text, which keeps long integers, and tells 1.0 from 1.
  | { readonly type: 'json'; readonly value: string }
  // The value is the reply of TYPE.
  | { readonly type: 'other'; readonly value: string }
);

/** The types that setData() can write. */
export const WRITABLE_TYPES = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'json'] as const;

export type WritableEntry = Exclude<Entry, { type: 'other' }>;
