/** Runs a query on this node's documents. */
import type { CommandContext } from '../../../commands/context.js';
import type { ByteString } from '../../../resp/byte-string.js';
import type { Document } from '../indexing/document.js';
import { topSorted } from '../values.js';
import { distancesTo, QueryCompiler } from './compile.js';
import { EMPTY_MATCHER, intersectionMatcher, NO_MATCH } from './matchers.js';
import type { QuerySpec } from './request.js';

const TRUNCATED = 'Max prefix expansions limit was reached';

export interface DocumentMatch {
  readonly document: Document;
  readonly score: number;
  /** The distance to the vector of the KNN clause. */
  distance: number | undefined;
}

export interface QueryResult {
  /** The matching documents, in no particular order. */
  readonly matches: DocumentMatch[];
  readonly warnings: readonly string[];
  /** The vector distances of a match, under the names that the query gave them. */
  distancesOf(match: DocumentMatch): [ByteString, number][];
  /** The positions of the words that contributed to the match's score. */
  positionsOf(match: DocumentMatch): readonly number[];
}

/** A zero vector has no cosine distance, and comes last. */
export function compareDistances(one: number | undefined, other: number | undefined): number {
  return one! - other! || Number(Number.isNaN(one)) - Number(Number.isNaN(other));
}

export function findDocuments({ node, nowMs }: CommandContext, request: QuerySpec): QueryResult {
  const { index, query, inKeys, inFields } = request;
  const { nearest } = query;
  const database = node.keyspace.database(0);
  const { host } = node.keyspace;
  // If this node may expire data now, delete the expired hash fields that the cron has left, so that they do not match.
  while (!host.isReplica() && !host.expiryPaused()) {
    const key = database.firstWithExpiredFields(nowMs);
    if (key === null) break;
    database.deleteExpiredFields(key, nowMs);
  }
  index.uses++;
  index.cleanUp(nowMs);

  const compiler = new QueryCompiler(index, request, request.config);
  const scope = inFields?.length ? inFields.flatMap((name) => index.schema.fields.get(name) ?? []) : null;
  const parts =
    query.root === null
      ? [EMPTY_MATCHER]
      : [query.root, ...request.filters].map((part) => compiler.compile(part, scope));
  const matcher = parts.length === 1 ? parts[0]! : intersectionMatcher(parts);
  const isScored = nearest === null || query.root?.kind !== 'all' || parts.length > 1;
  const hasExpired = database.firstExpired(nowMs) !== null;
  let matches: DocumentMatch[] = [];
  const candidates =
    inKeys === null ? matcher.candidates() : [...inKeys].flatMap((key) => index.documentOf(key) ?? []);
  for (const document of candidates) {
    const score = isScored ? matcher.score(document) : 0;
    if (score !== NO_MATCH && !(hasExpired && database.isExpired(document.key)))
      matches.push({ document, score: score * document.score, distance: undefined });
  }
  if (nearest !== null) {
    const distances = distancesTo(
      nearest.target,
      matches.map(({ document }) => document),
    );
    for (let at = 0; at < matches.length; at++) matches[at]!.distance = distances[at];
    matches = topSorted(
      matches.filter(({ distance }) => distance !== undefined),
      nearest.count,
      (one, other) => compareDistances(one.distance, other.distance) || one.document.id - other.document.id,
    );
  }
  return {
    matches,
    warnings: compiler.isTruncated ? [TRUNCATED] : [],
    positionsOf: ({ document }) => matcher.positions?.(document, true) ?? [],
    distancesOf: (match) =>
      query.targets.flatMap((target) => {
        const distance =
          target === nearest?.target ? match.distance : compiler.distances.get(target)?.get(match.document);
        return target.distanceName === null || distance === undefined
          ? []
          : [[target.distanceName, distance]];
      }),
  };
}
