/** Finds the series at the other end of compaction rules. A rule counts only while both keys exist and name each other. */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import { type CompactionRule, Series } from './series.js';

export interface KeyedSeries {
  readonly key: ByteString;
  readonly series: Series;
}

/** A rule, and the series at its other end. */
export interface CompactionLink extends KeyedSeries {
  readonly rule: CompactionRule;
}

function otherEnd({ db, command }: CommandContext, key: ByteString): Series | null {
  // A write deletes an expired key first, so that replicas see the same rules.
  const value = command.isWrite ? db.lookupWrite(key) : db.peek(key);
  return value instanceof Series ? value : null;
}

export function compactionDestinationsOf(context: CommandContext, source: KeyedSeries): CompactionLink[] {
  return source.series.rules.flatMap((rule) => {
    const series = otherEnd(context, rule.destination);
    return series?.source === source.key ? [{ rule, key: rule.destination, series }] : [];
  });
}

export function compactionSourceOf(context: CommandContext, destination: KeyedSeries): CompactionLink | null {
  const key = destination.series.source;
  const series = key === null ? null : otherEnd(context, key);
  const rule = series?.rules.find((one) => one.destination === destination.key);
  return key === null || !series || !rule ? null : { rule, key, series };
}
