/**
 * The matchers that evaluate a query. An intersection iterates over its smallest part and tests the others, so that part
 * decides its cost.
 */
import type { Document } from '../indexing/document.js';

/** The score of a document that does not match. */
export const NO_MATCH = -1;

export interface Matcher {
  /** An upper bound on the number of candidates. */
  readonly size: number;
  /** Every document that may match, once. */
  candidates(): Iterable<Document>;
  score(document: Document): number;
  /**
   * The ascending positions of the matched words in a document. Absent if the matcher does not match words.
   * @param isScoredOnly leaves out the words that add nothing to the score.
   */
  readonly positions?: ((document: Document, isScoredOnly?: boolean) => readonly number[]) | undefined;
}

export const EMPTY_MATCHER: Matcher = { size: 0, candidates: () => [], score: () => NO_MATCH };

export function documentSetMatcher(documents: ReadonlySet<Document>, score: Matcher['score']): Matcher {
  return { size: documents.size, candidates: () => documents, score };
}

export function weightedMatcher(matcher: Matcher, weight: number): Matcher {
  return {
    ...matcher,
    score(document) {
      const score = matcher.score(document);
      return score === NO_MATCH ? score : score * weight;
    },
  };
}

function positionsOf(children: readonly Matcher[], addsScores: boolean): Matcher['positions'] {
  const worded = children.filter(({ positions }) => positions !== undefined);
  if (worded.length === 0) return undefined;
  return (document, isScoredOnly) =>
    worded
      .filter((child) => child.score(document) !== NO_MATCH)
      .slice(0, isScoredOnly && !addsScores ? 1 : undefined)
      .flatMap((child) => child.positions!(document, isScoredOnly))
      .sort((one, other) => one - other);
}

/** @param addsScores whether the children's scores are summed; otherwise the first match gives the score. */
export function unionMatcher(all: readonly Matcher[], addsScores: boolean): Matcher {
  const children = all.filter(({ size }) => size > 0);
  if (children.length <= 1) return children[0] ?? EMPTY_MATCHER;
  const size = children.reduce((sum, child) => sum + child.size, 0);
  const combine = (sum: number, score: number): number =>
    sum === NO_MATCH ? score : addsScores && score !== NO_MATCH ? sum + score : sum;
  let scores: Map<Document, number> | null = null;
  let tests = 0;
  const listed = (): Map<Document, number> => {
    if (scores !== null) return scores;
    scores = new Map();
    for (const child of children) {
      for (const document of child.candidates()) {
        const score = child.score(document);
        if (score !== NO_MATCH) scores.set(document, combine(scores.get(document) ?? NO_MATCH, score));
      }
    }
    return scores;
  };
  return {
    size,
    candidates: () => listed().keys(),
    score(document) {
      // For a few documents, test each child. For many, it is cheaper to list all matches once.
      tests += children.length;
      if (scores !== null || tests > size) return listed().get(document) ?? NO_MATCH;
      return children.reduce((sum, child) => combine(sum, child.score(document)), NO_MATCH);
    },
    positions: positionsOf(children, addsScores),
  };
}

/** @param slop how many other words may lie between those of the children; negative for any number. */
export function intersectionMatcher(children: readonly Matcher[], slop = -1, inOrder = false): Matcher {
  const smallest = children.reduce((best, child) => (child.size < best.size ? child : best));
  const worded = slop < 0 && !inOrder ? [] : children.filter(({ positions }) => positions !== undefined);
  const maxGaps = slop < 0 ? Number.POSITIVE_INFINITY : slop;
  const scoreOf = (document: Document): number => {
    let sum = 0;
    for (const child of children) {
      const score = child.score(document);
      if (score === NO_MATCH) return NO_MATCH;
      sum += score;
    }
    if (worded.length < 2) return sum;
    const lists = worded.map((child) => child.positions!(document)).filter(({ length }) => length > 0);
    return lists.length < 2 || (inOrder ? areInSequence : areNear)(lists, maxGaps) ? sum : NO_MATCH;
  };
  // Caches the last score. A parent asks again when it needs positions, which would double the work at each level.
  let lastDocument: Document | undefined;
  let lastScore = NO_MATCH;
  return {
    size: smallest.size,
    candidates: () => smallest.candidates(),
    score(document) {
      if (document !== lastDocument) lastScore = scoreOf(document);
      lastDocument = document;
      return lastScore;
    },
    positions: positionsOf(children, true),
  };
}

/** Checks word order and slop. As in Redis, one word of the document can match two equal words in a row of the query. */
function areInSequence(lists: readonly (readonly number[])[], maxGaps: number): boolean {
  const cursors = lists.map(() => 0);
  return lists[0]!.some((start) => {
    let last = start;
    for (let index = 1; index < lists.length; index++) {
      const list = lists[index]!;
      while (list[cursors[index]!]! < last) cursors[index]!++;
      const next = list[cursors[index]!];
      if (next === undefined || next - start - index > maxGaps) return false;
      last = next;
    }
    return true;
  });
}

function areNear(lists: readonly (readonly number[])[], maxGaps: number): boolean {
  const cursors = lists.map(() => 0);
  for (;;) {
    let lowest = 0;
    let [min, max] = [Number.POSITIVE_INFINITY, 0];
    for (const [index, list] of lists.entries()) {
      const position = list[cursors[index]!];
      if (position === undefined) return false;
      if (position < min) [min, lowest] = [position, index];
      max = Math.max(max, position);
    }
    if (min !== max && max - min - (lists.length - 1) <= maxGaps) return true;
    cursors[lowest]!++;
  }
}
