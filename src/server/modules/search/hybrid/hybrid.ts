/** FT.HYBRID: fuses the rankings of a text query and a vector query, and runs the steps of an aggregation on the result. */
import type { CommandContext } from '../../../commands/context.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { DoubleReply, type Reply } from '../../../resp/reply.js';
import { loadRow } from '../aggregate/load-row.js';
import { RowPager } from '../aggregate/pages.js';
import { Pipeline } from '../aggregate/pipeline.js';
import { AggregateRow } from '../aggregate/row.js';
import type { AggregateStep } from '../aggregate/steps.js';
import { needsOtherShards } from '../cluster.js';
import { searchConfig } from '../directives.js';
import { throwSearchError, throwUnsupported } from '../errors.js';
import type { Document } from '../indexing/document.js';
import { Indexes } from '../indexing/indexes.js';
import type { IndexView } from '../query/request.js';
import { simpleKeyMap, simpleString } from '../replies.js';
import { isLoad, isLoadAll } from './hybrid-steps.js';
import { type HybridArguments, parseHybrid, type RankFusion } from './parse-hybrid.js';
import { type Ranking, textSubquery, vectorSubquery } from './subqueries.js';

interface Fused {
  readonly document: Document;
  score: number;
  /** The scores from the text query and the vector query; undefined if that query did not find the document. */
  readonly parts: [number?, number?];
}

/** The reply's `execution_time`. Local work takes no virtual time, but the tests of clients expect a positive duration. */
const EXECUTION_MS = 0.125;
const DEFAULT_LOAD: readonly AggregateStep[] = [
  { kind: 'load', fields: [{ path: '__key', name: '__key' }] },
  { kind: 'declare', names: ['__score'] },
];
const DEFAULT_PAGE: AggregateStep = { kind: 'arrange', keys: null, page: { offset: 0, count: 10 } };

export function hybrid(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (needsOtherShards(context)) throwUnsupported('FT.HYBRID in a cluster');
  const { node } = context;
  const config = searchConfig(node.config);
  const index = Indexes.of(node).get(argv[1]!);
  const view: IndexView = { index, config, listsMatches: config['search-default-dialect'] > 2 };
  const args = parseHybrid(argv, config['search-max-search-results']);
  const sides = [textSubquery(view, args), vectorSubquery(view, args)];
  const pipeline = new Pipeline(stepsOf(args), view, [], 'all', node.random);
  // Without LOAD, the reply lacks the fields of SORTBY.
  if (args.steps.every(({ kind }) => kind === 'arrange'))
    for (const name of pipeline.columns.keys()) if (name !== '__key') pipeline.hide(name);

  const rankings = sides.map((side) => side(context));
  const rows = ordered(fuse(rankings, args.fusion), args.steps).map((fused) =>
    withScores(loadRow(node.keyspace.database(0), view, pipeline, fused.document, new Map()), fused, args),
  );
  const pages = new RowPager(
    pipeline,
    rows,
    rankings.flatMap(({ warnings }) => warnings),
  );
  const page = pages.next(Number.POSITIVE_INFINITY, true, true);
  return simpleKeyMap({
    total_results: page.total,
    results: [...page.rows],
    warnings: [...new Set(page.warnings)].map(simpleString),
    execution_time: new DoubleReply(EXECUTION_MS),
  });
}

function fuse(rankings: readonly Ranking[], { method, constant, alpha, beta }: RankFusion): Fused[] {
  const byDocument = new Map<Document, Fused>();
  for (const [side, { hits }] of rankings.entries()) {
    for (const [place, { document, score }] of hits.entries()) {
      const fused = byDocument.get(document) ?? { document, score: 0, parts: [] };
      byDocument.set(document, fused);
      fused.parts[side] = score;
      fused.score += method === 'RRF' ? 1 / (constant + place + 1) : (side === 0 ? alpha : beta) * score;
    }
  }
  return [...byDocument.values()];
}

/** Sorts by fused score, then by document id. SORTBY replaces the score, so its ties also go by document id. */
function ordered(all: Fused[], steps: readonly AggregateStep[]): Fused[] {
  const isByScore = steps.find((step) => step.kind === 'arrange')?.keys == null;
  return all.sort(
    (one, other) => (isByScore ? other.score - one.score : 0) || one.document.id - other.document.id,
  );
}

/**
 * Adds the scores to a row. If names collide, a loaded field beats the text score, and the vector and fused scores beat the
 * field.
 */
function withScores(loaded: AggregateRow, { score, parts }: Fused, args: HybridArguments): AggregateRow {
  const { text, vector, fusion, steps } = args;
  const row = new AggregateRow();
  if (text.alias !== null && parts[0] !== undefined) row.set(text.alias, parts[0]);
  for (const [name, cell] of loaded.cells) row.cells.set(name, cell);
  if (vector.alias !== null && parts[1] !== undefined) row.set(vector.alias, parts[1]);
  if (fusion.alias !== null || !steps.some(isLoadAll)) row.set(fusion.alias ?? '__score', score);
  return row;
}

/**
 * Builds the steps so that rows have the text score, the loaded fields, the vector score and the fused score, in this order.
 * With `LOAD *`, the loaded fields and the text and vector scores are not declared to later steps.
 */
function stepsOf({ text, vector, fusion, steps }: HybridArguments): AggregateStep[] {
  const declare = (...names: (ByteString | null)[]): AggregateStep => ({
    kind: 'declare',
    names: names.filter((name) => name !== null),
  });
  const loads = steps.filter(isLoad);
  const aliases = [text.alias, vector.alias, fusion.alias].filter((alias) => alias !== null);
  const repeated = aliases.find((alias, at) => aliases.indexOf(alias) !== at);
  if (repeated !== undefined || (loads.length === 0 && fusion.alias === '__score'))
    throwSearchError(`SEARCH_FIELD_DUP Property \`${repeated ?? '__score'}\` specified more than once`);
  const isReplaced = loads.some(
    (step) => step.kind === 'load' && step.fields.some(({ name }) => name === text.alias),
  );
  const first: AggregateStep[] = loads.some(isLoadAll)
    ? [{ kind: 'load-all', isOnlyForReply: true }]
    : [
        declare(isReplaced ? null : text.alias),
        ...(loads.length > 0 ? loads : DEFAULT_LOAD),
        declare(vector.alias),
      ];
  return [
    ...first,
    declare(fusion.alias),
    ...steps.filter((step) => !isLoad(step)),
    ...(steps.some(({ kind }) => kind === 'arrange') ? [] : [DEFAULT_PAGE]),
  ];
}
