/** Checks the vector, the radius and the options of a vector query. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { throwSearchError, throwUnsupported } from '../errors.js';
import type { SchemaField } from '../indexing/schema.js';
import { blobBytes, vectorOf } from '../indexing/vectors.js';
import type { VectorTarget } from './syntax.js';

const VECTOR_ERROR = 'SEARCH_QUERY_BAD Error parsing vector similarity query:';
const MAX_NEIGHBOURS = 2n ** 58n;
const FILTER_OPTIONS = ['hybrid_policy', 'batch_size'];
const NOT_FILTERED = 'SEARCH_HYBRID_ATTR_NON_HYBRID hybrid query attributes were sent for a non-hybrid query';

function badOption(problem: string): never {
  return throwSearchError(`${problem} (Error parsing vector similarity parameters)`);
}

export function vectorTargetOf(field: SchemaField, blob: ByteString): VectorTarget {
  const expected = blobBytes(field.vector!);
  if (blob.length !== expected)
    throwSearchError(
      `${VECTOR_ERROR} query vector blob size (${blob.length}) does not match index's expected size (${expected}).`,
    );
  return { field, vector: vectorOf(field.vector!, blob), distanceName: null, tuning: new Map() };
}

export function checkRadius(radius: number): number {
  return radius < 0
    ? throwSearchError(`${VECTOR_ERROR} negative radius (${radius}) given in a range query`)
    : radius;
}

/**
 * Applies an option of a vector query. Options other than YIELD_DISTANCE_AS tune approximate search, so they
 * are validated but cannot change our exact result.
 */
export function applyVectorOption(
  target: VectorTarget,
  name: string,
  value: ByteString,
  isRange: boolean,
): void {
  if (name === 'yield_distance_as') {
    if (target.distanceName !== null && !isRange)
      throwSearchError(
        `SEARCH_FIELD_DUP Distance field was specified twice for vector query: ${target.distanceName} and ${value}`,
      );
    target.distanceName = value;
    return;
  }
  if (name === 'shard_k_ratio') throwUnsupported('SHARD_K_RATIO');
  const isGraph = target.field.vector?.algorithm === 'HNSW';
  if (isGraph && !isRange && name === 'epsilon')
    badOption('SEARCH_RANGE_ATTR_NON_RANGE range query attributes were sent for a non-range query');
  const isKnown = FILTER_OPTIONS.includes(name) || (isGraph && name === (isRange ? 'epsilon' : 'ef_runtime'));
  if (!isKnown) badOption('SEARCH_OPTION_INVALID Invalid option');
  if (isRange && FILTER_OPTIONS.includes(name)) badOption(NOT_FILTERED);
  if (target.tuning.has(name)) badOption('SEARCH_PARAM_DUP Parameter was specified twice');
  if (name === 'hybrid_policy') {
    if (!/^(batches|adhoc_bf)$/i.test(value))
      badOption('SEARCH_HYBRID_POLICY_BAD invalid hybrid policy was given');
  } else if ((parseDouble(value) ?? 0) <= 0) badOption('SEARCH_VALUE_BAD Invalid value was given');
  target.tuning.set(name, value.toLowerCase());
}

/** Checks a KNN clause after all its options are applied. */
export function checkKnnClause({ tuning }: VectorTarget, count: number, isFiltered: boolean): void {
  if (count > MAX_NEIGHBOURS)
    throwSearchError(`${VECTOR_ERROR} query KNN K parameter is too large, must not exceed ${MAX_NEIGHBOURS}`);
  if (!isFiltered && FILTER_OPTIONS.some((name) => tuning.has(name))) badOption(NOT_FILTERED);
  if (tuning.get('hybrid_policy') !== 'adhoc_bf') return;
  if (tuning.has('batch_size'))
    badOption("SEARCH_ADHOC_BATCH_SIZE_IRRELEVANT 'batch size' is irrelevant for the selected policy");
  if (tuning.has('ef_runtime'))
    badOption("SEARCH_ADHOC_EF_RUNTIME_IRRELEVANT 'EF_RUNTIME' is irrelevant for the selected policy");
}
