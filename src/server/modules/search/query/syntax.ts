/** A parsed query. Its parameters are filled in, and its fields are looked up. */
import type { ByteString } from '../../../resp/byte-string.js';
import type { GeoPosition } from '../../../structures/geohash.js';
import type { SchemaField } from '../indexing/schema.js';
import type { Vector } from '../indexing/vectors.js';

/** A word or pattern that selects terms or tags. */
export type Pattern =
  | { readonly kind: 'word'; readonly text: ByteString; readonly isVerbatim?: boolean }
  | { readonly kind: 'prefix' | 'suffix' | 'infix' | 'wildcard'; readonly text: ByteString }
  | { readonly kind: 'fuzzy'; readonly text: ByteString; readonly edits: number };

export interface Range {
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

export interface Circle {
  readonly center: GeoPosition;
  readonly meters: number;
}

export interface VectorTarget {
  readonly field: SchemaField;
  readonly vector: Vector;
  /** The name of the result field that holds the distance. */
  distanceName: ByteString | null;
  /** The options that tune the search, with names and values in lower case. */
  readonly tuning: Map<string, string>;
}

export type QueryNode = (
  | Pattern
  | { readonly kind: 'all' | 'nothing' }
  | { readonly kind: 'and' | 'or' | 'phrase'; readonly children: readonly QueryNode[] }
  | { readonly kind: 'not' | 'optional'; readonly child: QueryNode }
  | { readonly kind: 'in-fields'; readonly fields: readonly SchemaField[]; readonly child: QueryNode }
  | { readonly kind: 'tags'; readonly field: SchemaField; readonly patterns: readonly Pattern[] }
  | { readonly kind: 'range'; readonly field: SchemaField; readonly range: Range }
  | { readonly kind: 'circle'; readonly field: SchemaField; readonly circle: Circle }
  | { readonly kind: 'missing'; readonly field: SchemaField }
  | { readonly kind: 'vector-range'; readonly target: VectorTarget; readonly radius: number }
) & { weight?: number; slop?: number; inOrder?: boolean };

export interface Query {
  /** The query without its KNN clause. Null if the whole query is empty or has only stop words. */
  readonly root: QueryNode | null;
  readonly nearest: { readonly target: VectorTarget; readonly count: number } | null;
  /** The vectors of the KNN clause and of all vector ranges. */
  readonly targets: readonly VectorTarget[];
}
