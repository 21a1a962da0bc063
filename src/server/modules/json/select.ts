/** Evaluates a path against a document. */
import type { ByteString } from '../../resp/byte-string.js';
import { compileRegex } from '../../structures/regex-matcher.js';
import { BackreferenceError, RegexError } from '../../structures/regex-parser.js';
import { throwJsonError } from './errors.js';
import { MAX_PATH_VISITS, TOO_MANY_VISITS } from './limits.js';
import type { FilterOperand, FilterOperator, PathFilter, PathSegment } from './parse-path.js';
import { equals, isArray, isNumber, isObject, isString, type Json, JsonContainer } from './tree.js';

/** A matched value and its location. The root has no parent. */
export interface PathMatch {
  readonly value: Json;
  readonly parent: PathMatch | null;
  readonly key: ByteString | number;
}

export function select(root: Json, steps: readonly PathSegment[]): PathMatch[] {
  return new Selection(root).from(root, steps);
}

export function childOf(value: Json | undefined, key: ByteString | number): Json | undefined {
  if (typeof key === 'number') return isArray(value) ? value.items[key] : undefined;
  return isObject(value) ? value.get(key) : undefined;
}

function leastVisits(step: PathSegment, matches: readonly PathMatch[]): number {
  if (step.kind === 'slice') return 0;
  const each =
    step.kind === 'names' ? step.names.length : step.kind === 'indexes' ? step.indexes.length : null;
  return matches.reduce(
    (sum, { value }) => sum + (value instanceof JsonContainer ? (each ?? value.items.length) : 0),
    0,
  );
}

class Selection {
  readonly #root: Json;
  readonly #patterns = new Map<ByteString, (text: ByteString) => boolean>();
  readonly #rootTerms = new Map<FilterOperand, readonly Json[]>();
  #visits = 0;

  constructor(root: Json) {
    this.#root = root;
  }

  from(value: Json, steps: readonly PathSegment[]): PathMatch[] {
    let matches: PathMatch[] = [{ value, parent: null, key: 0 }];
    for (const step of steps) {
      // Check the visit limit in advance where that is cheap, to avoid building millions of matches first.
      if (matches.length > 1 && this.#visits + leastVisits(step, matches) > MAX_PATH_VISITS)
        throwJsonError(TOO_MANY_VISITS);
      const found: PathMatch[] = [];
      for (const match of matches) this.#apply(step, match, found);
      matches = found;
      if (found.length === 0) break;
    }
    return matches;
  }

  #visit(): void {
    if (++this.#visits > MAX_PATH_VISITS) throwJsonError(TOO_MANY_VISITS);
  }

  #apply(step: PathSegment, parent: PathMatch, found: PathMatch[]): void {
    const container = parent.value;
    if (!(container instanceof JsonContainer)) return;
    const { length } = container.items;
    const add = (key: ByteString | number): void => {
      this.#visit();
      const value = childOf(container, key);
      if (value !== undefined) found.push({ value, parent, key });
    };
    if (step.kind === 'names') for (const name of step.names) add(name);
    else if (step.kind === 'indexes')
      for (const index of step.indexes) add(index < 0 ? Math.max(index + length, 0) : index);
    else if (step.kind === 'slice') {
      const clamp = (index: number): number =>
        index < 0 ? Math.max(index + length, 0) : Math.min(index, length);
      for (let at = clamp(step.start ?? 0), end = clamp(step.end ?? length); at < end; at += step.stride)
        add(at);
    } else {
      if (step.kind === 'descendants') found.push(parent);
      for (let index = 0; index < length; index++) {
        this.#visit();
        const value = container.items[index]!;
        const child = { value, parent, key: isObject(container) ? container.names[index]! : index };
        if (step.kind === 'descendants') this.#apply(step, child, found);
        else if (step.kind !== 'filter' || this.#holds(step.filter, value)) found.push(child);
      }
    }
  }

  #holds(filter: PathFilter, current: Json): boolean {
    if (filter.kind === 'exists') return this.#valuesOf(filter.term, current).length > 0;
    if (filter.kind !== 'compare')
      return filter.parts[filter.kind === 'and' ? 'every' : 'some']((part) => this.#holds(part, current));
    const { operator } = filter;
    const lefts = this.#valuesOf(filter.left, current);
    const rights = this.#valuesOf(filter.right, current);
    if (lefts.length === 0 || rights.length === 0) return operator === '!=';
    // The comparison is true if any pair of values satisfies it.
    const hasManyPairs = lefts.length * rights.length > 1;
    return lefts.some((left) =>
      rights.some((right) => {
        if (hasManyPairs) this.#visit();
        if (operator !== '=~') return compare(left, operator, right);
        return isString(left) && isString(right) && this.#pattern(right)(left);
      }),
    );
  }

  #valuesOf(term: FilterOperand, current: Json): readonly Json[] {
    this.#visit();
    if ('literal' in term) return [term.literal];
    const known = this.#rootTerms.get(term);
    if (known !== undefined) return known;
    const values = this.from(term.from === '@' ? current : this.#root, term.steps).map(({ value }) => value);
    if (term.from === '$') this.#rootTerms.set(term, values);
    return values;
  }

  /**
   * Compiles the regular expression of `=~` for linear-time matching. One that is invalid or has a backreference
   * matches nothing.
   */
  #pattern(source: ByteString): (text: ByteString) => boolean {
    let test = this.#patterns.get(source);
    if (test === undefined) {
      try {
        test = compileRegex(source, false);
      } catch (error) {
        if (!(error instanceof RegexError || error instanceof BackreferenceError)) throw error;
        test = () => false;
      }
      this.#patterns.set(source, test);
    }
    return test;
  }
}

function compare(left: Json, operator: Exclude<FilterOperator, '=~'>, right: Json): boolean {
  const order = orderOf(left, right);
  if (operator === '==' || operator === '!=')
    return (order === 0 || equals(left, right)) === (operator === '==');
  if (order === null) return false;
  return order === 0 ? operator.endsWith('=') : operator.startsWith(order < 0 ? '<' : '>');
}

/** Null if the values cannot be ordered. */
function orderOf(left: Json, right: Json): number | null {
  if (left === null || right === null) return left === right ? 0 : null;
  if (left instanceof JsonContainer || right instanceof JsonContainer) return null;
  if (typeof left !== typeof right) {
    if (!isNumber(left) || !isNumber(right)) return null;
    return Math.sign(Number(left) - Number(right));
  }
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Drops the matches that are inside another match. */
export function outermostMatches<Found extends PathMatch>(matches: readonly Found[]): Found[] {
  const containers = new Set<Json>(
    matches.map((match) => match.value).filter((value) => value instanceof JsonContainer),
  );
  const isInside = ({ parent }: PathMatch): boolean =>
    parent !== null && (containers.has(parent.value) || isInside(parent));
  return matches.filter((match) => !isInside(match));
}

const keysTo = ({ parent, key }: PathMatch): (ByteString | number)[] =>
  parent === null ? [] : [...keysTo(parent), key];

/**
 * Sorts matches so that moving the elements of one does not move a later one: inner matches and higher indexes
 * first.
 */
export function sortInnerFirst(matches: readonly PathMatch[]): PathMatch[] {
  const routes = matches.map((match) => ({ match, keys: keysTo(match) }));
  routes.sort(({ keys: one }, { keys: other }) => {
    const at = one.findIndex((key, index) => key !== other[index]);
    if (at < 0 || at >= other.length) return other.length - one.length;
    return one[at]! < other[at]! === (typeof one[at] === 'string') ? -1 : 1;
  });
  return routes.map((route) => route.match);
}

/**
 * Whether the match is an element of a packed array of numbers (see tree.ts). Redis cannot clear or merge into such an
 * element.
 */
export function isInPackedArray({ parent }: PathMatch): boolean {
  return isArray(parent?.value) && parent.value.packing !== 'mixed';
}
