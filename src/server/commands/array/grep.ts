/** ARGREP: searches an array by string, glob or regular expression. */

import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { SYNTAX_ERROR } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { globMatches } from '../../structures/glob.js';
import { compileRegex } from '../../structures/regex-matcher.js';
import { BackreferenceError, RegexError } from '../../structures/regex-parser.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { ARRAY_READ_DEFAULTS, arrayForRead } from './array-lookup.js';
import { indexReply, parseIndex, parseLimit } from './indexes.js';

const MAX_PREDICATES = 250;
const LONGEST_REGEX = 2048;
const KINDS = new Set(['exact', 'match', 'glob', 're']);

type Test = (value: ByteString) => boolean;

interface Search {
  readonly predicates: (readonly [kind: string, pattern: ByteString])[];
  needsAll: boolean;
  ignoresCase: boolean;
  withValues: boolean;
  limit: number | null;
}

function runArgrep(context: CommandContext, argv: readonly ByteString[]): Reply {
  const from = parseBound(argv[2]!);
  const to = parseBound(argv[3]!);
  if (from instanceof ErrorReply || to instanceof ErrorReply) return errors.INVALID_INDEX;
  const search = parseSearch(argv);
  if (search instanceof ErrorReply) return search;
  const matches = testOfSearch(search);
  if (matches instanceof ErrorReply) return matches;
  const array = arrayForRead(context, argv[1]!);
  if (array === null || array instanceof ErrorReply) return array ?? [];
  const last = array.end - 1n;
  const found: Reply[] = [];
  for (const [index, value] of array.entries(from ?? last, to ?? last)) {
    if (!matches(value)) continue;
    found.push(search.withValues ? [indexReply(index), value] : indexReply(index));
    if (found.length === search.limit) break;
  }
  return found;
}

/** Parses an index, `-` or `+`. Returns null for `+`, the array's last index. */
function parseBound(text: ByteString): bigint | null | ErrorReply {
  if (text === '+') return null;
  return text === '-' ? 0n : parseIndex(text);
}

function parseSearch(argv: readonly ByteString[]): Search | ErrorReply {
  const search: Search = {
    predicates: [],
    needsAll: false,
    ignoresCase: false,
    withValues: false,
    limit: null,
  };
  for (let position = 4; position < argv.length; position++) {
    const word = keywordAt(argv, position);
    if (word === 'and' || word === 'or') search.needsAll = word === 'and';
    else if (word === 'nocase') search.ignoresCase = true;
    else if (word === 'withvalues') search.withValues = true;
    else {
      const error = addOption(search, word, argv[++position]);
      if (error !== null) return error;
    }
  }
  return search.predicates.length === 0 ? SYNTAX_ERROR : search;
}

function addOption(search: Search, word: string, operand: ByteString | undefined): ErrorReply | null {
  if (operand === undefined) return SYNTAX_ERROR;
  if (word === 'limit') {
    const limit = parseLimit(operand);
    if (limit instanceof ErrorReply) return limit;
    search.limit = limit;
    return null;
  }
  if (!KINDS.has(word)) return SYNTAX_ERROR;
  if (search.predicates.length === MAX_PREDICATES) return errors.TOO_MANY_PREDICATES;
  if (word === 're' && operand.length > LONGEST_REGEX) return errors.REGEX_TOO_LONG;
  search.predicates.push([word, operand]);
  return null;
}

function testOfSearch({ predicates, ignoresCase, needsAll }: Search): Test | ErrorReply {
  const tests: Test[] = [];
  for (const [kind, pattern] of predicates) {
    const test = kind === 're' ? regexTest(pattern, ignoresCase) : textTest(kind, pattern, ignoresCase);
    if (test instanceof ErrorReply) return test;
    tests.push(test);
  }
  return (value) => (needsAll ? tests.every((test) => test(value)) : tests.some((test) => test(value)));
}

function textTest(kind: string, pattern: ByteString, ignoresCase: boolean): Test {
  if (kind === 'glob') return (value) => globMatches(pattern, value, ignoresCase);
  const fold = (text: ByteString): ByteString => (ignoresCase ? toLowerAscii(text) : text);
  const wanted = fold(pattern);
  return kind === 'exact' ? (value) => fold(value) === wanted : (value) => fold(value).includes(wanted);
}

function regexTest(pattern: ByteString, ignoresCase: boolean): Test | ErrorReply {
  if (pattern === '') return errors.REGEX_EMPTY;
  try {
    return compileRegex(pattern, ignoresCase);
  } catch (error) {
    if (error instanceof BackreferenceError) return errors.REGEX_BACKREFERENCE;
    if (error instanceof RegexError) return errors.invalidRegex(error.message);
    throw error;
  }
}

export const argrep = {
  ...ARRAY_READ_DEFAULTS,
  name: 'argrep',
  summary: 'Finds the elements of an array that match strings, globs or regular expressions.',
  complexity: 'O(N*P), N being the number of elements in the range and P the cost of the predicates.',
  arity: -6,
  run: runArgrep,
} as const satisfies Command;
