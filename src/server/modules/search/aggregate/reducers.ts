/** The functions of REDUCE. */
import type { ByteString } from '../../../resp/byte-string.js';
import type { Random } from '../../../time/random.js';
import { ArgumentReader } from '../arguments.js';
import { badArguments, throwSearchError, throwUnsupported } from '../errors.js';
import { asNumber, compareSortKeys, groupKeyOf, type SearchValue } from '../values.js';
import type { RowProperties } from './expression.js';

export type Reduce = (rows: readonly RowProperties[]) => SearchValue;

const MAX_SAMPLE = 1000;
const MAX_RESOLUTION = 1000;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, value) => total + value, 0);

function distinct(values: readonly SearchValue[]): SearchValue[] {
  return [...new Map(values.map((value) => [groupKeyOf(value), value])).values()];
}

function deviation(numbers: readonly number[]): number {
  let [mean, squares] = [0, 0];
  for (const [index, value] of numbers.entries()) {
    const step = value - mean;
    mean += step / (index + 1);
    squares += step * (value - mean);
  }
  return numbers.length > 1 ? Math.sqrt(squares / (numbers.length - 1)) : 0;
}

/** Numeric reducers. They get the values that are numbers or numeric strings. */
const OF_NUMBERS = new Map<string, (numbers: readonly number[]) => number>(
  Object.entries({
    SUM: (numbers) => (numbers.length === 0 ? Number.NaN : sum(numbers)),
    AVG: (numbers) => sum(numbers) / numbers.length,
    MIN: (numbers) => numbers.reduce((one, other) => Math.min(one, other), Number.POSITIVE_INFINITY),
    MAX: (numbers) => numbers.reduce((one, other) => Math.max(one, other), Number.NEGATIVE_INFINITY),
    STDDEV: deviation,
  }),
);

/** These reducers ignore a list value. The other numeric reducers use its elements. */
const SKIPPING_LISTS = ['SUM', 'AVG', 'MIN', 'MAX'];

const OF_VALUES = new Map<string, (values: readonly SearchValue[]) => SearchValue>(
  Object.entries({
    COUNT_DISTINCT: (values) => distinct(values).length,
    COUNT_DISTINCTISH: (values) => distinct(values).length,
    TOLIST: (values) => distinct(values.flat()),
  }),
);

const OTHERS = ['COUNT', 'QUANTILE', 'FIRST_VALUE', 'RANDOM_SAMPLE'];

/** @param use makes sure that rows have the property, and returns its name without `@`. */
export function reducerOf(
  written: ByteString,
  list: readonly ByteString[],
  use: (property: ByteString) => ByteString,
  random: Random,
): Reduce {
  const name = written.toUpperCase();
  if (name === 'COLLECT') throwUnsupported('REDUCE COLLECT');
  if (!OF_NUMBERS.has(name) && !OF_VALUES.has(name) && !OTHERS.includes(name))
    throwSearchError(`SEARCH_REDUCER_NOT_FOUND No such reducer: ${written}`);
  if (name === 'COUNT')
    return list.length === 0
      ? (rows) => rows.length
      : throwSearchError('SEARCH_ATTR_BAD Count accepts 0 values only');
  const args = new ArgumentReader(list);
  const property = use(args.next() ?? badArguments(`Missing arguments for ${name}`));
  const reduce =
    name === 'FIRST_VALUE' ? firstValue(property, args, use) : ofProperty(name, property, args, random);
  if (args.remaining > 0)
    throwSearchError(
      `SEARCH_ARG_UNRECOGNIZED Unknown argument \`${list[args.position]}\` at position ${args.position} for ${name}`,
    );
  return reduce;
}

function ofProperty(name: string, property: ByteString, args: ArgumentReader, random: Random): Reduce {
  const valuesOf = (rows: readonly RowProperties[]): SearchValue[] =>
    rows.map((row) => row.get(property)).filter((value) => value !== undefined && value !== null);
  if (name === 'RANDOM_SAMPLE') {
    const size = args.integer('<sample size>');
    if (size > MAX_SAMPLE) badArguments('Sample size too large');
    return (rows) => {
      const values = valuesOf(rows);
      return Array.from(
        { length: Math.min(size, values.length) },
        () => values.splice(random.below(values.length), 1)[0]!,
      );
    };
  }
  const ofValues = OF_VALUES.get(name);
  if (ofValues !== undefined) return (rows) => ofValues(valuesOf(rows));
  const ofNumbers = OF_NUMBERS.get(name) ?? quantile(args);
  const skipsLists = SKIPPING_LISTS.includes(name);
  return (rows) => {
    const values = skipsLists ? valuesOf(rows) : valuesOf(rows).flat();
    return ofNumbers(values.flatMap((value) => asNumber(value) ?? []));
  };
}

function quantile(args: ArgumentReader): (numbers: readonly number[]) => number {
  const part = args.number('<percentage>');
  if (part < 0 || part > 1) badArguments('Percentage must be between 0.0 and 1.0');
  // The resolution tunes Redis's estimate. It is only validated here, because our quantile is exact.
  const resolution = args.remaining > 0 ? args.integer('<resolution>') : 1;
  if (resolution < 1 || resolution > MAX_RESOLUTION) badArguments('Invalid resolution');
  return (numbers) =>
    numbers.toSorted((one, other) => one - other)[Math.max(0, Math.ceil(part * numbers.length) - 1)] ??
    Number.NaN;
}

function firstValue(
  property: ByteString,
  args: ArgumentReader,
  use: (property: ByteString) => ByteString,
): Reduce {
  if (!args.accept('BY')) return (rows) => rows[0]?.get(property) ?? null;
  const by = use(args.next() ?? badArguments('Missing arguments for FIRST_VALUE'));
  const isDescending = !args.accept('ASC') && args.accept('DESC');
  const keyOf = (row: RowProperties): SearchValue | undefined => row.get(by) ?? undefined;
  return (rows) => {
    const best = rows.reduce((best, row) =>
      compareSortKeys(keyOf(row), keyOf(best), isDescending) < 0 ? row : best,
    );
    // As in Redis 8.8, the first row that has the BY property does not replace a leading row that lacks it.
    const firstWithKey = rows.find((row) => keyOf(row) !== undefined);
    return (best === firstWithKey ? rows[0]! : best).get(property) ?? null;
  };
}
