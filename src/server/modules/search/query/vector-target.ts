/** Checks the vector, the radius and the options of a vector query. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { fail, unsupported } from '../errors.js';
import type { Field } from '../indexing/schema.js';
import { blobBytes, vectorOf } from '../indexing/vectors.js';
import type { VectorTarget } from './syntax.js';

const VECTOR_ERROR = 'SEARCH_QUERY_BAD Error parsing vector similarity query:';
const BAD_VECTOR_OPTION = 'SEARCH_OPTION_INVALID Invalid option (Error parsing vector similarity parameters)';

export function targetOf(field: Field, blob: ByteString): VectorTarget {
  const expected = blobBytes(field.vector!);
  if (blob.length !== expected)
    fail(
      `${VECTOR_ERROR} query vector blob size (${blob.length}) does not match index's expected size (${expected}).`,
    );
  return { field, vector: vectorOf(field.vector!, blob), distanceName: null };
}

export function checkRadius(radius: number): number {
  return radius < 0 ? fail(`${VECTOR_ERROR} negative radius (${radius}) given in a range query`) : radius;
}

/** The other options tune an approximate search, so they are checked and cannot change an exact result. */
export function applyVectorOption(
  target: VectorTarget,
  name: string,
  value: ByteString,
  isRange: boolean,
): void {
  if (name === 'yield_distance_as') {
    target.distanceName = value;
    return;
  }
  if (name === 'shard_k_ratio') unsupported('SHARD_K_RATIO');
  const isTuning = target.field.vector?.algorithm === 'HNSW' && name === (isRange ? 'epsilon' : 'ef_runtime');
  if (!isTuning && (isRange || (name !== 'hybrid_policy' && name !== 'batch_size'))) fail(BAD_VECTOR_OPTION);
  const isValid =
    name === 'hybrid_policy' ? /^(batches|adhoc_bf)$/i.test(value) : (parseDouble(value) ?? 0) > 0;
  if (!isValid) fail('SEARCH_VALUE_BAD Invalid value was given (Error parsing vector similarity parameters)');
}
