/** Finds the series of a database by a label's value, without reading its other keys. */
import type { Database } from '../../keyspace/database.js';
import type { ByteString } from '../../resp/byte-string.js';
import { type Filter, matchesLabelFilters } from './label-query.js';
import type { KeyedSeries } from './links.js';
import { Series } from './series.js';

/** The keys by `label=value`. A key that has lost its label stays until a query finds that out. */
type LabelIndex = Map<ByteString, Set<ByteString>>;

/** Each index belongs to a database's list of changes, and so is flushed and swapped with the keys. */
const indexes = new WeakMap<object, LabelIndex>();

/** The series that match all filters, including expired ones. At least one filter must ask for values. */
export function seriesMatching(db: Database, filters: readonly Filter[]): KeyedSeries[] {
  const index = updatedIndex(db);
  const [fewest = []] = filters
    .filter(({ values, isWanted }) => isWanted && values !== null)
    .map(({ label, values }) => [...(values ?? [])].map((value) => `${label}=${value}`))
    .sort((one, other) => keyCount(index, one) - keyCount(index, other));
  const found = new Map<ByteString, KeyedSeries>();
  for (const term of fewest) {
    const keys = index.get(term) ?? new Set();
    for (const key of keys) {
      const series = db.peekStored(key);
      if (!(series instanceof Series && termsOf(series).includes(term))) keys.delete(key);
      else if (matchesLabelFilters(series, filters)) found.set(key, { key, series });
    }
    if (keys.size === 0) index.delete(term);
  }
  return [...found.values()];
}

function updatedIndex(db: Database): LabelIndex {
  const changed = db.changedModuleKeys();
  const index: LabelIndex = indexes.get(changed) ?? new Map();
  indexes.set(changed, index);
  for (const key of changed) {
    const series = db.peekStored(key);
    if (!(series instanceof Series)) continue;
    for (const term of termsOf(series)) index.set(term, (index.get(term) ?? new Set<ByteString>()).add(key));
  }
  changed.clear();
  return index;
}

function termsOf({ settings }: Series): ByteString[] {
  return settings.labels.map(([label, value]) => `${label}=${value}`);
}

function keyCount(index: LabelIndex, terms: readonly ByteString[]): number {
  return terms.reduce((sum, term) => sum + (index.get(term)?.size ?? 0), 0);
}
