/** Builds the row for a document, with the columns that an aggregation pipeline needs. */
import type { Database } from '../../../keyspace/database.js';
import type { ByteString } from '../../../resp/byte-string.js';
import type { Document } from '../indexing/document.js';
import { asIndexableValue, loadAll } from '../indexing/source.js';
import type { IndexView } from '../query/request.js';
import type { ValueWithText } from '../values.js';
import type { Pipeline } from './pipeline.js';
import { AggregateRow } from './row.js';

/** @param given the scores and distances of the document, by their names. Undefined for one that it lacks. */
export function loadRow(
  database: Database,
  { index, listsMatches }: IndexView,
  { columns, loadsAll, fromWholeHash }: Pipeline,
  document: Document,
  given: ReadonlyMap<ByteString, number | undefined>,
): AggregateRow {
  const row = new AggregateRow();
  for (const [name, value] of given) if (value !== undefined && columns.has(name)) row.set(name, value);
  const source = asIndexableValue(database.peek(document.key), index.schema.isJson);
  if (loadsAll && source !== null)
    for (const [name, value] of loadAll(source, listsMatches)) row.set(name, value);
  const cellOf = (name: ByteString, path: ByteString | null): ValueWithText | undefined => {
    if (path === '__key') return [document.key];
    if (path !== null && !given.has(path)) return index.cellOf(document, source, path, listsMatches);
    const value = path === null ? document.values.get(name)?.sortKey : given.get(path);
    return value === undefined ? undefined : [value];
  };
  for (const [name, path] of columns) {
    const cell = cellOf(name, path);
    if (cell === undefined) continue;
    const written = fromWholeHash.has(name) && typeof cell[0] === 'number' ? row.get(name) : undefined;
    row.cells.set(name, typeof written === 'string' ? [cell[0], written] : cell);
  }
  return row;
}
