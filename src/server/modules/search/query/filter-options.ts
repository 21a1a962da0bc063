/** FILTER and GEOFILTER of FT.SEARCH, the older way to write a range or a radius. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { ArgumentReader } from '../arguments.js';
import { badArguments, throwSearchError } from '../errors.js';
import { checkBounds, circleOf, emptyQueryNode, METERS_PER_UNIT } from './clauses.js';
import type { QueryRequest } from './request.js';
import type { QueryNode } from './syntax.js';

/**
 * A filter that is built after all options are read, because its errors depend on a DIALECT that may follow.
 */
export type PendingFilter = (request: QueryRequest) => QueryNode;

export function parseFilterOption(option: string, args: ArgumentReader): PendingFilter {
  const [count, build] = option === 'GEOFILTER' ? [5, geoFilter] : [3, numericFilter];
  if (args.remaining < count) badArguments(`${option} requires ${count} arguments`);
  const [name = '', ...values] = Array.from({ length: count }, () => args.next()!);
  return (request) => {
    if (request.dialect > 1 && values.includes(''))
      badArguments('Numeric/Geo filter value/s cannot be empty');
    return build(request, name, new ArgumentReader(values));
  };
}

function unfitField(dialect: number, problem: string): QueryNode {
  return dialect === 1 ? emptyQueryNode() : throwSearchError(`SEARCH_QUERY_BAD ${problem}`);
}

function geoFilter({ index, dialect }: QueryRequest, name: ByteString, args: ArgumentReader): QueryNode {
  const numbers = [args.number('<lon>'), args.number('<lat>'), args.number('<radius>')] as const;
  const unit = args.next()!;
  if (!METERS_PER_UNIT.has(unit.toLowerCase())) badArguments(`Unknown distance unit ${unit}`);
  const circle = circleOf(...numbers, unit);
  const field = index.schema.fields.get(name);
  if (field === undefined) return unfitField(dialect, `Unknown Field, field: ${name}`);
  if (field.type !== 'GEO') return unfitField(dialect, `Field is not a geo field, field: ${name}`);
  return { kind: 'circle', field, circle };
}

function numericFilter({ index, dialect }: QueryRequest, name: ByteString, args: ArgumentReader): QueryNode {
  const [low, high] = [args.next()!, args.next()!];
  const min = parseDouble(low.replace(/^\(/, '')) ?? badArguments(`Bad lower range: ${low}`);
  const max = parseDouble(high.replace(/^\(/, '')) ?? badArguments(`Bad upper range: ${high}`);
  const field = index.schema.fields.get(name);
  if (field === undefined) return unfitField(dialect, `Unknown Field '${name}'`);
  if (field.type !== 'NUMERIC') return unfitField(dialect, `Field is not a numeric field, field: ${name}`);
  checkBounds(field, min, max);
  const range = { min, max, excludesMin: low.startsWith('('), excludesMax: high.startsWith('(') };
  return { kind: 'range', field, range };
}
