/**
 * Checks the steps of FT.AGGREGATE and FT.HYBRID against an index, and builds their pipeline. Shards load the columns, and
 * the node that got the command runs the stages on the merged rows.
 */
import type { ByteString } from '../../../resp/byte-string.js';
import type { Random } from '../../../time/random.js';
import { badArguments, throwSearchError, throwUnsupported } from '../errors.js';
import type { IndexSchema } from '../indexing/schema.js';
import { checkDialect3Field } from '../indexing/source.js';
import type { IndexView } from '../query/request.js';
import { displayValueOf, type SearchValue } from '../values.js';
import { type Expression, parseExpression } from './expression.js';
import { isTrue } from './functions.js';
import { reducerOf } from './reducers.js';
import { AggregateRow } from './row.js';
import {
  countRows,
  filterRows,
  groupRows,
  type PageProgress,
  readRowsAhead,
  sortAndLimit,
} from './stages.js';
import { type AggregateStep, withoutAtSign } from './steps.js';

type Stage = (rows: Iterable<AggregateRow>) => Iterable<AggregateRow>;
type StepOf<Kind> = AggregateStep & { readonly kind: Kind };

/**
 * How far rows are read ahead of the reply, which decides the total number of results that it reports.
 * - `all`: to the end.
 * - `batches`: LOAD reads as many keys as the page still needs, as Redis's worker threads do.
 * - `rows`: LOAD does not read ahead.
 */
export type ReadAheadMode = 'all' | 'batches' | 'rows';

const DEFAULT_SORTED_ROWS = 10;
/** The reducers that return their input values. Their dialect 3 replies were not recorded from a real server. */
const COPYING_REDUCERS = /^(TOLIST|FIRST_VALUE|RANDOM_SAMPLE)$/i;

export class Pipeline {
  /** The path to load for each column name; null to use the value that a SORTABLE field has in the index. */
  readonly columns = new Map<ByteString, ByteString | null>();
  loadsAll = false;
  /** Whether a LOAD has to read the keys, because the index lacks a value. */
  readsKeys = false;
  /** The columns that steps use and that only `LOAD *` on a hash has loaded. */
  readonly fromWholeHash = new Set<ByteString>();
  readonly progress: PageProgress = { total: 0, wanted: Number.POSITIVE_INFINITY };
  /** The properties that rows have after the steps so far, in the order of the reply. */
  #names = new Set<ByteString>();
  #isGrouped = false;
  #stepsSeeAll = false;
  readonly #stages: Stage[] = [];
  readonly #schema: IndexSchema;
  readonly #listsMatches: boolean;
  readonly #counting: ReadAheadMode;

  /** @param given the properties that the query itself yields, such as vector distances. */
  constructor(
    steps: readonly AggregateStep[],
    { index, listsMatches }: IndexView,
    given: readonly ByteString[],
    counting: ReadAheadMode,
    random: Random,
  ) {
    this.#schema = index.schema;
    this.#listsMatches = listsMatches && index.schema.isJson;
    this.#counting = counting;
    for (const name of given) this.#load(name, name);
    for (const step of steps) {
      if (step.kind === 'apply') this.#apply(step);
      else if (step.kind === 'filter') this.#filter(step);
      else if (step.kind === 'group') this.#group(step, random);
      else if (step.kind === 'arrange') this.#arrange(step);
      else if (step.kind === 'declare') for (const name of step.names) this.#names.add(name);
      else this.#loadStep(step);
    }
  }

  /** Runs the stages lazily, so that the rows before a failing one are sent. */
  *run(rows: Iterable<AggregateRow>): Generator<AggregateRow> {
    yield* this.#stages.reduce((input, stage) => stage(input), countRows(rows, this.progress));
  }

  /** Keeps a column out of the reply, although steps use it. */
  hide(name: ByteString): void {
    this.#names.delete(name);
  }

  /** The fields of a row that appear in the reply. */
  fieldsOf({ cells }: AggregateRow): (readonly [ByteString, SearchValue])[] {
    const names = this.loadsAll && !this.#isGrouped ? cells.keys() : this.#names;
    return [...names]
      .filter((name) => cells.has(name))
      .map((name) => [name, displayValueOf(cells.get(name)!)]);
  }

  #loadStep(step: StepOf<'load' | 'load-all'>): void {
    if (this.#isGrouped)
      throwSearchError('SEARCH_QUERY_BAD LOAD cannot be applied after projectors or reducers');
    const fields = step.kind === 'load' ? step.fields.filter(({ name }) => !this.#names.has(name)) : [];
    if (this.#listsMatches) for (const { path } of fields) checkDialect3Field(this.#schema, path);
    for (const { name, path } of fields) this.#load(name, path);
    this.loadsAll ||= step.kind === 'load-all';
    this.#stepsSeeAll ||= step.kind === 'load-all' && !step.isOnlyForReply;
    const readsKeys = step.kind === 'load-all' || fields.some(({ path }) => !this.#isInIndex(path));
    this.readsKeys ||= readsKeys;
    if (readsKeys && this.#counting === 'batches')
      this.#stages.push((rows) => readRowsAhead(rows, this.progress));
  }

  #isInIndex(path: ByteString): boolean {
    return this.#schema.fields.get(path)?.flags.has('UNF') === true;
  }

  #load(name: ByteString, path: ByteString | null): void {
    if (this.#names.has(name)) return;
    this.#names.add(name);
    this.columns.set(name, path);
  }

  /** Whether rows have the property. If it is missing and can be loaded, it is added to the columns. */
  #provides(name: ByteString, loadsAnyField: boolean): boolean {
    if (this.#names.has(name)) return true;
    const field = this.#schema.fields.get(name);
    const { isJson } = this.#schema;
    // For a JSON document, `LOAD *` gives expressions only the property `$`.
    const isInWhole = this.#stepsSeeAll
      ? !isJson || loadsAnyField || name === '$'
      : this.loadsAll &&
        ((isJson && name === '$') || (loadsAnyField && (field !== undefined || name === '__key')));
    const canLoad = isInWhole || (field !== undefined && (loadsAnyField || field.flags.has('SORTABLE')));
    if (this.#isGrouped || !canLoad) return false;
    if (isInWhole && !isJson) this.fromWholeHash.add(name);
    this.#load(name, field?.flags.has('SORTABLE') && !this.loadsAll ? null : name);
    return true;
  }

  #require(name: ByteString, loadsAnyField: boolean): ByteString {
    return this.#provides(name, loadsAnyField)
      ? name
      : throwSearchError(`SEARCH_PROP_NOT_FOUND Property not loaded nor in pipeline: \`${name}\``);
  }

  #expression(text: ByteString): Expression<AggregateRow> {
    const expression = parseExpression(text);
    for (const name of expression.properties) this.#require(name, false);
    if (expression.timeFormats.some((name) => this.fromWholeHash.has(name)))
      badArguments(
        "Invalid type for an argument of function 'timefmt': a field of LOAD * cannot be the format",
      );
    if (this.fromWholeHash.size === 0) return expression;
    return {
      ...expression,
      evaluate: (row: AggregateRow) => expression.evaluate(row.asWritten()),
      cellOf: (row: AggregateRow) => expression.cellOf(row.asWritten()),
    };
  }

  #apply({ text, name }: StepOf<'apply'>): void {
    const { cellOf, properties } = this.#expression(text);
    const copied = properties.find((property) => text.trim() === `@${property}`);
    this.#names.add(name);
    this.#stages.push(function* (rows) {
      for (const row of rows) {
        const cell = cellOf(row);
        row.cells.set(name, copied === undefined ? cell : row.cells.get(copied)!);
        yield row;
      }
    });
  }

  #filter({ text }: StepOf<'filter'>): void {
    const { evaluate } = this.#expression(text);
    this.#stages.push((rows) => filterRows(rows, (row) => isTrue(evaluate(row)), this.progress));
  }

  #arrange({ keys, page }: StepOf<'arrange'>): void {
    for (const { name } of keys ?? [])
      if (!this.#provides(name, true))
        throwSearchError(`SEARCH_PROP_NOT_FOUND Property \`${name}\` not loaded nor in schema`);
    const range = page ?? { offset: 0, count: DEFAULT_SORTED_ROWS };
    this.#stages.push((rows) => sortAndLimit(rows, keys, range, this.#counting === 'all', this.progress));
  }

  #group({ names, reductions }: StepOf<'group'>, random: Random): void {
    for (const name of names)
      if (!this.#provides(name, true)) throwSearchError(`SEARCH_PROP_NOT_FOUND No such property \`${name}\``);
    const use = (property: ByteString): ByteString => this.#require(withoutAtSign(property), true);
    const reducers = reductions.map(
      ({ name, reducer, args }) => [name, reducerOf(reducer, args, use, random)] as const,
    );
    for (const { reducer, args } of this.#listsMatches ? reductions : []) {
      const path = this.columns.get(withoutAtSign(args[0] ?? ''));
      if (COPYING_REDUCERS.test(reducer) && path != null && path !== '__key' && !this.#isInIndex(path))
        throwUnsupported(`REDUCE ${reducer} of a JSON path in DIALECT 3`);
    }
    this.#names = new Set();
    for (const name of [...names, ...reductions.map((reduction) => reduction.name)]) {
      if (this.#names.has(name))
        throwSearchError(`SEARCH_FIELD_DUP Property \`${name}\` specified more than once`);
      this.#names.add(name);
    }
    this.#isGrouped = true;
    const { progress } = this;
    this.#stages.push(function* (rows) {
      for (const { key, members } of groupRows(rows, names, progress)) {
        const row = new AggregateRow(names.map((name, index) => [name, key[index]!]));
        for (const [name, reduce] of reducers) row.set(name, reduce(members));
        yield row;
      }
    });
  }
}
