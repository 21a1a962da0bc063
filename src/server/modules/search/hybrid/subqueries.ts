/** The two queries of FT.HYBRID. Each gives a ranking of documents. */
import type { CommandContext } from '../../../commands/context.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { throwSearchError } from '../errors.js';
import type { Document } from '../indexing/document.js';
import { missingParam } from '../query/clauses.js';
import { compareDistances, findDocuments, type QueryResult } from '../query/find.js';
import { parseQuery } from '../query/parse-query.js';
import { DEFAULT_QUERY_SPEC, type IndexView } from '../query/request.js';
import type { Query, QueryNode } from '../query/syntax.js';
import { applyVectorOption, checkKnnClause, checkRadius, vectorTargetOf } from '../query/vector-target.js';
import { topSorted } from '../values.js';
import type { HybridArguments } from './parse-hybrid.js';

export interface Ranking {
  /** The documents found, in the order of their ranks. */
  readonly hits: readonly { readonly document: Document; readonly score: number }[];
  readonly warnings: readonly string[];
}

/** A validated query that has not run yet. */
export type Subquery = (context: CommandContext) => Ranking;

/** Converts a distance to a score, for each metric. With IP, Redis favours the farthest vectors. */
const SIMILARITIES = {
  L2: (distance: number) => 1 / (1 + distance),
  COSINE: (distance: number) => 1 - distance / 2,
  IP: (distance: number) => (1 + distance) / 2,
};

function parsePart(
  { index }: IndexView,
  { params }: HybridArguments,
  text: ByteString,
  place: string,
): Query {
  const query = parseQuery(text, 2, index.schema, params);
  if (query.targets.length > 0)
    throwSearchError(`SEARCH_VECTOR_NOT_ALLOWED Vector expressions are not allowed in FT.HYBRID ${place}`);
  return query;
}

function hasWeight(node: QueryNode): boolean {
  if (node.weight !== undefined) return true;
  return 'child' in node ? hasWeight(node.child) : 'children' in node && node.children.some(hasWeight);
}

function run(context: CommandContext, { index, config }: IndexView, query: Query): QueryResult {
  return findDocuments(context, { ...DEFAULT_QUERY_SPEC, index, config, query, scoresTags: false });
}

export function textSubquery(view: IndexView, args: HybridArguments): Subquery {
  const query = parsePart(view, args, args.text.query, 'SEARCH');
  return (context) => {
    const { matches, warnings } = run(context, view, query);
    const hits = topSorted(
      matches,
      args.fusion.window,
      (one, other) => other.score - one.score || one.document.id - other.document.id,
    );
    return { hits, warnings };
  };
}

export function vectorSubquery(view: IndexView, args: HybridArguments): Subquery {
  const { field: name, param, count, radius, filter, tuning } = args.vector;
  const field =
    view.index.schema.fields.get(name) ?? throwSearchError(`SEARCH_SYNTAX Unknown field \`${name}\``);
  const { metric } = field.vector ?? throwSearchError(`SEARCH_SYNTAX Expected a VECTOR field \`${name}\``);
  const parsed = filter === null ? null : parsePart(view, args, filter, 'VSIM FILTER').root;
  if (parsed !== null && hasWeight(parsed))
    throwSearchError('SEARCH_WEIGHT_NOT_ALLOWED Weight attributes are not allowed in FT.HYBRID VSIM FILTER');
  const restriction = parsed?.kind === 'all' ? null : parsed;
  const target = vectorTargetOf(field, args.params.get(param) ?? missingParam(param));
  for (const [option, value] of tuning) applyVectorOption(target, option, value, radius !== null);
  checkKnnClause(target, count, restriction !== null);
  target.distanceName = '__distance';
  let query: Query = { root: restriction ?? { kind: 'all' }, nearest: { target, count }, targets: [target] };
  if (radius !== null) {
    const range: QueryNode = { kind: 'vector-range', target, radius: checkRadius(radius) };
    const root: QueryNode = restriction === null ? range : { kind: 'and', children: [restriction, range] };
    query = { root, nearest: null, targets: [target] };
  }
  // Redis ranks a RANGE query with a FILTER by document id instead of distance.
  const isByDistance = radius === null || restriction === null;
  return (context) => {
    const found = run(context, view, query);
    const best = topSorted(
      found.matches.map((match) => ({ document: match.document, distance: found.distancesOf(match)[0]![1] })),
      args.fusion.window,
      (one, other) =>
        (isByDistance ? compareDistances(one.distance, other.distance) : 0) ||
        one.document.id - other.document.id,
    );
    const hits = best.map(({ document, distance }) => ({ document, score: SIMILARITIES[metric](distance) }));
    return { hits, warnings: found.warnings };
  };
}
