/** The arguments of the commands that find series by their labels. */
import type { ByteString } from '../../resp/byte-string.js';
import { matchKeyword, TsArguments, throwArityError, throwTsdbError } from './arguments.js';
import { AGGREGATORS, type Aggregator } from './bucket.js';
import { parseRangeQuery, type RangeQuery } from './range-query.js';
import type { Series } from './series.js';

export type Reducer = Exclude<Aggregator, 'first' | 'last' | 'twa'>;

export interface Grouping {
  readonly label: ByteString;
  readonly reducer: Reducer;
}

export interface Filter {
  readonly label: ByteString;
  /** The values to match; null for any value. */
  readonly values: ReadonlySet<ByteString> | null;
  /** Whether the series must have the label with one of the values, or must not. */
  readonly isWanted: boolean;
}

export interface LabelQuery {
  readonly filters: readonly Filter[];
  /** What to read from each series: only its key, its newest sample, that sample with LATEST, or a range. */
  readonly reads: 'key' | 'newest' | 'latest' | RangeQuery;
  readonly shownLabels: 'all' | readonly ByteString[];
  readonly grouping: Grouping | null;
}

const REDUCERS = AGGREGATORS.filter((name): name is Reducer => !['first', 'last', 'twa'].includes(name));
const ENDS_LABELS = [
  'withlabels',
  'aggregation',
  'limit',
  'groupby',
  'reduce',
  'filter',
  'filter_by_value',
  'filter_by_ts',
  'count',
];

/** @param name the command's name, in lower case. */
export function parseLabelQuery(name: string, texts: readonly ByteString[]): LabelQuery {
  if (name === 'ts.queryindex')
    return { filters: filtersOf(texts), reads: 'key', shownLabels: [], grouping: null };
  const args = new TsArguments(texts);
  if (name === 'ts.mget') {
    const filters = args.after('filter') ?? throwArityError();
    const shownLabels = shownLabelsIn(args);
    return {
      filters: filtersOf(filters),
      reads: args.has('latest') ? 'latest' : 'newest',
      shownLabels,
      grouping: null,
    };
  }
  const reads = parseRangeQuery(args, name === 'ts.mrevrange');
  const [filterAt, groupAt] = [args.words.indexOf('filter'), args.words.indexOf('groupby')];
  if (filterAt < 0) throwTsdbError('missing FILTER argument');
  const shownLabels = shownLabelsIn(args);
  if (groupAt >= 0 && groupAt < filterAt) throwTsdbError('GROUPBY should always come after filter');
  const given = texts.slice(filterAt + 1, groupAt < 0 ? undefined : groupAt);
  if (given.length === 0) throwTsdbError('missing labels for filter argument');
  const filters = filtersOf(given);
  return {
    filters,
    reads,
    shownLabels,
    grouping: groupAt < 0 ? null : groupingOf(texts.slice(groupAt + 1), reads),
  };
}

export function matchesLabelFilters({ settings }: Series, filters: readonly Filter[]): boolean {
  return filters.every(
    ({ label, values, isWanted }) =>
      settings.labels.some(([name, value]) => name === label && (values?.has(value) ?? true)) === isWanted,
  );
}

function filtersOf(texts: readonly ByteString[]): Filter[] {
  const filters = texts.map((text) => filterOf(text) ?? throwTsdbError('failed parsing labels'));
  const hasMatcher = filters.some(({ values, isWanted }) => isWanted && values !== null);
  return hasMatcher ? filters : throwTsdbError('please provide at least one matcher');
}

function filterOf(text: ByteString): Filter | null {
  const isNegated = text.includes('!=');
  const at = text.indexOf(isNegated ? '!=' : '=');
  if (at < 0) return null;
  const [label, value] = [text.slice(0, at), text.slice(at + (isNegated ? 2 : 1))];
  // Redis reads the filter `=a` as `a=`.
  if (label === '' || value === '')
    return label === value ? null : { label: label || value, values: null, isWanted: isNegated };
  if (!value.startsWith('(')) return { label, values: new Set([value]), isWanted: !isNegated };
  return value.endsWith(')')
    ? { label, values: new Set(value.slice(1, -1).split(',')), isWanted: !isNegated }
    : null;
}

function shownLabelsIn(args: TsArguments): LabelQuery['shownLabels'] {
  const at = args.words.indexOf('selected_labels');
  if (at < 0) return args.has('withlabels') ? 'all' : [];
  if (args.has('withlabels')) throwTsdbError('cannot accept WITHLABELS and SELECT_LABELS together');
  const end = args.words.findIndex((word, index) => index > at && ENDS_LABELS.includes(word));
  const names = args.texts.slice(at + 1, end < 0 ? undefined : end);
  return names.length > 0 ? names : throwTsdbError('SELECT_LABELS should have at least 1 parameter');
}

function groupingOf(texts: readonly ByteString[], { aggregation }: RangeQuery): Grouping {
  const [label = '', keyword, name] = texts;
  if (texts.length !== 3 || !matchKeyword(['reduce'], keyword)) throwArityError();
  const reducer = matchKeyword(REDUCERS, name) ?? throwTsdbError('Invalid reducer type');
  if ((aggregation?.aggregators.length ?? 0) > 1)
    throwTsdbError('GROUPBY is not allowed when multiple aggregators are specified');
  return { label, reducer };
}
