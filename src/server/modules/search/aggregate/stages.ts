/** The stages of a running aggregation. Each one pulls rows from the one before it. */
import type { ByteString } from '../../../resp/byte-string.js';
import { overLimit } from '../errors.js';
import type { LimitClause } from '../query/request.js';
import { compareSortKeys, groupKeyOf, topSorted, type ValueWithText } from '../values.js';
import type { AggregateRow } from './row.js';
import type { SortKey } from './steps.js';

/** What the stages share while they produce one reply (a page of rows). */
export interface PageProgress {
  /** The reply's total number of results: the rows or groups read for this page so far that no FILTER has removed. */
  total: number;
  /** How many more rows the page needs. */
  wanted: number;
}

interface Group {
  readonly key: readonly ValueWithText[];
  readonly members: AggregateRow[];
}

const MAX_GROUPS_PER_ROW = 100_000;

/** Adds the rows to `progress.total` as they are read. An array's rows are all counted at once. */
export function* countRows(rows: Iterable<AggregateRow>, progress: PageProgress): Iterable<AggregateRow> {
  const isComplete = Array.isArray(rows);
  if (isComplete) progress.total = rows.length;
  for (const row of rows) {
    if (!isComplete) progress.total++;
    yield row;
  }
}

/** Reads as many rows as the page still needs before it passes on the first of them. */
export function* readRowsAhead(rows: Iterable<AggregateRow>, progress: PageProgress): Iterable<AggregateRow> {
  let batch: AggregateRow[] = [];
  for (const row of rows) {
    if (batch.push(row) < progress.wanted) continue;
    yield* batch;
    batch = [];
  }
  yield* batch;
}

export function* filterRows(
  rows: Iterable<AggregateRow>,
  passes: (row: AggregateRow) => boolean,
  progress: PageProgress,
): Iterable<AggregateRow> {
  for (const row of rows) {
    if (passes(row)) yield row;
    else if (progress.total > 0) progress.total--;
  }
}

/** SORTBY and LIMIT. @param readsAll also reads the rows after the LIMIT, so that the reply's total includes them. */
export function* sortAndLimit(
  input: Iterable<AggregateRow>,
  keys: readonly SortKey[] | null,
  { offset, count }: LimitClause,
  readsAll: boolean,
  progress: PageProgress,
): Iterable<AggregateRow> {
  let rows = input;
  if (keys !== null) rows = sorted([...input], keys, offset + count);
  // LIMIT 0 0 asks for the count, so all rows have to pass the steps before it.
  else if (readsAll || count === 0) rows = [...input];
  if (count === 0) return;
  // While LIMIT skips its offset, it requests only the skipped rows plus those that it will return.
  const { wanted } = progress;
  if (offset > 0) progress.wanted = offset + Math.min(count, wanted);
  let seen = 0;
  for (const row of rows) {
    if (++seen > offset) yield row;
    else progress.wanted = seen === offset ? wanted : progress.wanted - 1;
    if (seen === offset + count) return;
  }
}

function sorted(rows: readonly AggregateRow[], keys: readonly SortKey[], count: number): AggregateRow[] {
  const compare = (
    [place, row]: [number, AggregateRow],
    [otherPlace, other]: [number, AggregateRow],
  ): number => {
    for (const { name, isDescending } of keys) {
      const order = compareSortKeys(row.get(name), other.get(name), isDescending);
      if (order !== 0) return order;
    }
    return keys.at(-1)?.isDescending ? otherPlace - place : place - otherPlace;
  };
  return topSorted(rows.entries(), count, compare).map(([, row]) => row);
}

export function groupRows(
  rows: Iterable<AggregateRow>,
  names: readonly ByteString[],
  progress: PageProgress,
): Iterable<Group> {
  const groups = new Map<string, Group>();
  for (const row of rows) {
    for (const key of groupKeysOf(row, names)) {
      const identity = groupKeyOf(key.map(([value]) => value));
      const group = groups.get(identity) ?? { key, members: [] };
      groups.set(identity, group);
      group.members.push(row);
    }
  }
  progress.total = groups.size;
  return groups.values();
}

/** A row with a list, such as from split(), belongs to the group of each element. */
function groupKeysOf(row: AggregateRow, names: readonly ByteString[]): ValueWithText[][] {
  let keys: ValueWithText[][] = [[]];
  for (const name of names) {
    const cell = row.cells.get(name) ?? [null];
    const [value] = cell;
    const elements: ValueWithText[] =
      typeof value !== 'object' || value === null
        ? [cell]
        : value.length === 0
          ? [[null]]
          : value.map((element) => [element]);
    if (keys.length * elements.length > MAX_GROUPS_PER_ROW)
      overLimit('The number of groups of one row', MAX_GROUPS_PER_ROW);
    keys = keys.flatMap((key) => elements.map((element) => [...key, element]));
  }
  return keys;
}
