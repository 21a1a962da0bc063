/**
 * A key with its value, in the form that setData() and getData() use between processes. An entry names its
 * type, because JSON cannot tell a list from a set, or a hash from a sorted set.
 */
import type { StringOrBytes } from './text.js';

export type FieldValuePair = readonly [name: StringOrBytes, value: StringOrBytes];

export interface StreamItem {
  /** Absent if the server is to generate it. */
  readonly id?: string;
  readonly fields: readonly FieldValuePair[];
}

export type DataEntry = { readonly key: StringOrBytes } & (
  | { readonly type: 'string'; readonly value: StringOrBytes }
  | { readonly type: 'hash'; readonly value: readonly FieldValuePair[] }
  | { readonly type: 'list' | 'set'; readonly value: readonly StringOrBytes[] }
  | { readonly type: 'zset'; readonly value: readonly (readonly [member: StringOrBytes, score: number])[] }
  | { readonly type: 'stream'; readonly value: readonly StreamItem[] }
  // The value is JSON text, which keeps long integers, and tells 1.0 from 1.
  | { readonly type: 'json'; readonly value: string }
  // The value is the reply of TYPE.
  | { readonly type: 'other'; readonly value: string }
);

/** The types that setData() can write. */
export const WRITABLE_TYPES = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'json'] as const;

export type WritableEntry = Exclude<DataEntry, { type: 'other' }>;
