/** What the replies of FT.SEARCH and FT.AGGREGATE share. */
import type { ByteString } from '../../resp/byte-string.js';
import { MapReply, type Reply, SimpleString } from '../../resp/reply.js';
import { type SearchValue, valueReply } from './values.js';

export const simpleString = (text: ByteString): SimpleString =>
  new SimpleString(text.replace(/\r/g, '\\r').replace(/\n/g, '\\n'));

/** A map whose keys are simple strings. */
export function simpleKeyMap(entries: Readonly<Record<string, Reply | undefined>>): MapReply {
  return new MapReply(
    Object.entries(entries).flatMap(([name, value]): Reply[] =>
      value === undefined ? [] : [simpleString(name), value],
    ),
  );
}

export function fieldsReply(fields: Iterable<readonly [ByteString, SearchValue]>): MapReply {
  const flat: Reply[] = [];
  for (const [name, value] of fields) flat.push(name, valueReply(value));
  return new MapReply(flat);
}

/** Builds the RESP3 reply. @param isMerged uses the key order that FT.SEARCH has in a cluster. */
export function resultsReply(
  total: number,
  results: Reply[],
  warnings: readonly string[],
  isMerged = false,
): Reply {
  const [format, warning] = [simpleString('STRING'), [...new Set(warnings)].map(simpleString)];
  return isMerged
    ? simpleKeyMap({ attributes: [], warning, total_results: total, format, results })
    : simpleKeyMap({ attributes: [], format, results, total_results: total, warning });
}

/** A command that reads each shard, and merges their parts. A standalone server is one shard. */
export interface ShardedRead<Part> {
  /** @param isAlone true if this is the only shard. */
  readShard(isAlone: boolean): Part;
  merge(parts: readonly Part[], isAlone: boolean): Reply;
  /** Replies on a server without other shards, in place of `readShard` and `merge`. */
  readAlone?(): Reply;
  /** How long to wait for the shards, and the reply after a timeout. */
  readonly timeout?: { readonly ms: number; reply(): Reply };
}
