/** The types for an index's schema, as FT.CREATE and FT.ALTER define it. */
import type { ByteString } from '../../../resp/byte-string.js';
import type { Expression } from '../aggregate/expression.js';
import type { VectorOptions } from './vectors.js';

export const FIELD_TYPES = ['TEXT', 'TAG', 'NUMERIC', 'GEO', 'VECTOR'] as const;
export type FieldType = (typeof FIELD_TYPES)[number];

export interface SchemaField {
  /** The field of a hash, or a JSON path. */
  readonly path: ByteString;
  readonly name: ByteString;
  readonly type: FieldType;
  /** The options without a value, such as SORTABLE. UNF is also set where it is implied. */
  readonly flags: Set<string>;
  weight: number;
  /** The separator of tags; if empty, the whole value is one tag. */
  separator: ByteString;
  vector: VectorOptions | null;
}

export interface IndexSchema {
  isJson: boolean;
  prefixes: readonly ByteString[];
  filter: { readonly text: ByteString; readonly expression: Expression } | null;
  defaultScore: number;
  scoreField: ByteString | null;
  hasLanguage: boolean;
  stopWords: ReadonlySet<ByteString>;
  /** The options without a value, such as SKIPINITIALSCAN. */
  readonly flags: Set<string>;
  /** The fields, by name. */
  readonly fields: Map<ByteString, SchemaField>;
}
