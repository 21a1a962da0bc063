/**
 * Matches a regular expression in linear time, by following all its states at once. `RegExp` could backtrack for so
 * long that it blocks every node of the process.
 */
import { RegexError, type RegexNode, RegexParser } from './regex-parser.js';

/** Limits the expanded size of an expression, which nested repetitions multiply. */
const MAX_NODES = 100_000;

interface State {
  readonly test: RegExp | null;
  readonly consumes: boolean;
  readonly next: State[];
  /** The step in which the state was last reached. */
  reachedAt: number;
}

/** @returns a test for whether the expression occurs anywhere in a text. @throws RegexError, BackreferenceError */
export function compileRegex(pattern: string, ignoresCase: boolean): (text: string) => boolean {
  const accept = fork();
  const start = statesOf(new RegexParser(pattern, ignoresCase).parse(), accept);
  let step = 0;
  return (text) => {
    let open: State[] = [];
    for (let at = 0; at <= text.length; at++) {
      open.push(start);
      open = advance(open, text, at, ++step);
      if (accept.reachedAt === step) return true;
    }
    return false;
  };
}

/** @returns the states that are reached after the byte at `at`. */
function advance(open: State[], text: string, at: number, step: number): State[] {
  const following: State[] = [];
  for (let state = open.pop(); state !== undefined; state = open.pop()) {
    if (state.reachedAt === step) continue;
    state.reachedAt = step;
    if (state.test !== null) {
      state.test.lastIndex = at;
      if (!state.test.test(text)) continue;
    }
    (state.consumes ? following : open).push(...state.next);
  }
  return following;
}

/** Builds the states of a node, which lead to `next`. @returns the first of them. */
type Link = (node: RegexNode, next: State) => State;

/** Builds the automaton. It queues groups, because recursion would overflow the stack at the deepest nesting. */
function statesOf(tree: RegexNode, accept: State): State {
  const queue: { readonly entry: State; readonly node: RegexNode; readonly next: State }[] = [];
  let count = 0;
  const link: Link = (node, next) => {
    if (++count > MAX_NODES) throw new RegexError('Out of memory');
    if (node.kind !== 'choice' && node.kind !== 'repeat') return expand(node, next, link);
    const entry = fork();
    queue.push({ entry, node, next });
    return entry;
  };
  const start = link(tree, accept);
  for (const { entry, node, next } of queue) entry.next.push(expand(node, next, link));
  return start;
}

function expand(node: RegexNode, next: State, link: Link): State {
  switch (node.kind) {
    case 'byte':
    case 'position':
      return { test: node.test, consumes: node.kind === 'byte', next: [next], reachedAt: 0 };
    case 'sequence':
      return node.parts.reduceRight((rest, part) => link(part, rest), next);
    case 'choice':
      return fork(...node.parts.map((part) => link(part, next)));
    case 'repeat': {
      const { part, min, max } = node;
      let first = fork(next);
      if (max === Number.POSITIVE_INFINITY) first.next.push(link(part, first));
      else for (let count = min; count < max; count++) first = fork(link(part, first), next);
      for (let count = 0; count < min; count++) first = link(part, first);
      return first;
    }
  }
}

function fork(...next: State[]): State {
  return { test: null, consumes: false, next, reachedAt: 0 };
}
