/**
 * Parses the arguments of FT.HYBRID. https://redis.io/docs/latest/commands/ft.hybrid/
 * That page shows forms that Redis rejects, so we follow recorded replies and clients' tests. Unsupported
 * forms get an error that names them.
 */
import { type ByteString, toLowerAscii, toUpperAscii } from '../../../resp/byte-string.js';
import type { AggregateStep } from '../aggregate/steps.js';
import { ArgumentReader, badValue, parseIntegerOption } from '../arguments.js';
import { badArguments, throwSearchError, throwUnsupported } from '../errors.js';
import { checkScorer, parseQueryParams, parseTimeoutOption, type QueryParams } from '../query/request.js';
import { parseHybridStep, refuseHybridStep } from './hybrid-steps.js';

export interface TextQueryOptions {
  readonly query: ByteString;
  readonly alias: ByteString | null;
}

export interface VectorQueryOptions {
  readonly field: ByteString;
  /** The name of the parameter that has the vector. */
  readonly param: ByteString;
  /** The number of nearest neighbours (K of KNN). */
  count: number;
  /** The RADIUS of a RANGE query; null for KNN. */
  radius: number | null;
  filter: ByteString | null;
  /** Options such as EF_RUNTIME, under the names that they have as attributes of a vector query. */
  readonly tuning: [name: string, value: ByteString][];
  alias: ByteString | null;
}

export interface RankFusion {
  method: 'RRF' | 'LINEAR';
  window: number;
  constant: number;
  alpha: number;
  beta: number;
  alias: ByteString | null;
}

export interface HybridArguments {
  readonly text: TextQueryOptions;
  readonly vector: VectorQueryOptions;
  readonly fusion: RankFusion;
  readonly steps: readonly AggregateStep[];
  readonly params: QueryParams;
}

const ALIAS = 'YIELD_SCORE_AS';
const DEFAULT_NEIGHBOURS = 10;
const MAX_WINDOW = 2 ** 31 - 1;
const DEFAULT_FUSION: RankFusion = {
  method: 'RRF',
  window: 20,
  constant: 60,
  alpha: 0.3,
  beta: 0.7,
  alias: null,
};
const REFUSED = [
  'WITHCURSOR',
  'EXPLAINSCORE',
  'FORMAT',
  'WITHSCORES',
  'SHARD_K_RATIO',
  'POLICY',
  'BATCH_SIZE',
];
const ONLY_ONCE = ['TIMEOUT', 'NOSORT', 'LIMIT', 'SORTBY', 'GROUPBY', 'FILTER'];

export function parseHybrid(argv: readonly ByteString[], maxResults: number): HybridArguments {
  const args = new ArgumentReader(argv, 2);
  // The optional count of subqueries.
  if (!args.accept('2') && isCount(args.word))
    badArguments('FT.HYBRID currently supports only two subqueries');
  const text = takeTextSide(args);
  const vector = takeVectorSide(args);
  const fusion = { ...DEFAULT_FUSION };
  if (args.accept('COMBINE')) takeFusion(args, fusion);
  const steps: AggregateStep[] = [];
  const seen = new Set<string>();
  let params: QueryParams | null = null;
  while (args.remaining > 0) {
    const { word } = args;
    if (seen.has(word) && ONLY_ONCE.includes(word))
      badArguments(`${word}: Argument specified multiple times`);
    seen.add(word);
    if (word === 'COMBINE') refuseHybridStep('COMBINE anywhere but directly after the VSIM clause');
    else if (args.accept('PARAMS')) params = parseQueryParams(args, params);
    else if (args.accept('TIMEOUT')) parseTimeoutOption(args);
    // NOSORT allows any order, so the order by score is kept.
    else if (!args.accept('NOSORT') && !parseHybridStep(args, steps, maxResults)) unknownArgument(args, null);
  }
  if (seen.has('NOSORT') && seen.has('SORTBY')) badArguments('NOSORT is not allowed with SORTBY');
  return { text, vector, fusion, steps, params: params ?? new Map() };
}

function isCount(word: string): boolean {
  return /^\d+$/.test(word);
}

/** @param clause the subquery being parsed; null after both subqueries. */
function unknownArgument(args: ArgumentReader, clause: string | null): never {
  if (args.word === 'DIALECT')
    badArguments(
      'DIALECT is not supported in FT.HYBRID or any of its subqueries. Please check the documentation on search-default-dialect configuration.',
    );
  if (REFUSED.includes(args.word)) refuseHybridStep(args.word);
  const written = args.next();
  return badArguments(
    clause === null ? `${written}: Unknown argument` : `Unknown argument \`${written}\` in ${clause}`,
  );
}

function takeTextSide(args: ArgumentReader): TextQueryOptions {
  if (!args.accept('SEARCH')) throwSearchError('SEARCH_SYNTAX SEARCH argument is required');
  const query = args.text('SEARCH');
  if (args.accept('SCORER')) checkScorer(args.text('SCORER'));
  const alias = args.accept(ALIAS) ? args.text(ALIAS) : null;
  if (args.word === 'SCORER' || args.word === ALIAS)
    refuseHybridStep(`${args.word} repeated or out of order`);
  if (args.remaining > 0 && args.word !== 'VSIM') unknownArgument(args, 'SEARCH');
  return { query, alias };
}

function takeVectorSide(args: ArgumentReader): VectorQueryOptions {
  if (!args.accept('VSIM')) throwSearchError('SEARCH_SYNTAX VSIM argument is required');
  const field = args.text('VSIM');
  if (!field.startsWith('@')) throwSearchError('SEARCH_SYNTAX Missing @ prefix for vector field name');
  const param = args.text('VSIM');
  if (!param.startsWith('$')) throwUnsupported('A vector of VSIM that is not a $parameter');
  const side: VectorQueryOptions = {
    field: field.slice(1),
    param: param.slice(1),
    count: DEFAULT_NEIGHBOURS,
    radius: null,
    filter: null,
    tuning: [],
    alias: null,
  };
  if (args.word === 'KNN' || args.word === 'RANGE') takeMethod(args, side);
  if (args.accept('FILTER')) {
    if (isCount(args.word)) refuseHybridStep('FILTER with a count');
    side.filter = args.text('FILTER');
  }
  if (args.accept(ALIAS)) side.alias = args.text(ALIAS);
  // A FILTER at this point is ambiguous: it could apply to the vectors or to the fused rows.
  if (['KNN', 'RANGE', 'FILTER', ALIAS].includes(args.word))
    refuseHybridStep(`${args.word} repeated or out of order`);
  return side;
}

/**
 * Reads a count and that many arguments, which are names with their values.
 * @param take reads the value, and returns false if it does not know the name.
 * @returns the names that were given.
 */
function takePairs(
  args: ArgumentReader,
  place: string,
  take: (name: string, pairs: ArgumentReader) => boolean,
): Set<string> {
  const pairs = new ArgumentReader(args.list(place));
  if (pairs.remaining === 0)
    badArguments(
      `Explicitly specifying ${place} requires at least one argument, argument count must be positive`,
    );
  const names = new Set<string>();
  while (pairs.remaining > 0) {
    const { word } = pairs;
    const written = pairs.next();
    if (names.has(word)) throwSearchError(`SEARCH_PARAM_DUP Duplicate ${word} argument`);
    if (!take(word, pairs)) badArguments(`Unknown argument \`${written}\` in ${place}`);
    names.add(word);
  }
  return names;
}

function takeMethod(args: ArgumentReader, side: VectorQueryOptions): void {
  const method = toUpperAscii(args.next()!);
  const [required, ...tuning] =
    method === 'KNN' ? ['K', 'EF_RUNTIME', 'SHARD_K_RATIO'] : ['RADIUS', 'EPSILON'];
  const names = takePairs(args, method, (name, pairs) => {
    if (method === 'KNN' && name === 'EF_RUNTIME' && (parseIntegerOption(pairs.word) ?? 0) < 1)
      throwSearchError('SEARCH_SYNTAX Invalid EF_RUNTIME value');
    if (tuning.includes(name)) side.tuning.push([toLowerAscii(name), pairs.text(name)]);
    else if (name !== required) return false;
    else if (name === 'K') side.count = pairs.integer(name, 1);
    else side.radius = pairs.number(name);
    return true;
  });
  if (!names.has(required!)) badArguments(`Missing required argument ${required}`);
}

function takeFactor(pairs: ArgumentReader, name: string): number {
  const value = pairs.number(name);
  return value >= 0 && Number.isFinite(value) ? value : refuseHybridStep(`A negative or infinite ${name}`);
}

function takeWindow(pairs: ArgumentReader): number {
  const window = pairs.integer('WINDOW', 1);
  return window <= MAX_WINDOW ? window : badArguments('WINDOW: Value above maximum');
}

function takeFusion(args: ArgumentReader, fusion: RankFusion): void {
  const method = toUpperAscii(args.text('COMBINE'));
  if (method === 'FUNCTION') throwUnsupported('COMBINE FUNCTION');
  fusion.method =
    method === 'RRF' || method === 'LINEAR' ? method : badValue('COMBINE', 'Expected RRF or LINEAR');
  const names = takePairs(args, method, (name, pairs) => {
    if (name === ALIAS) fusion.alias = pairs.text(name);
    else if (name === 'WINDOW') fusion.window = takeWindow(pairs);
    else if (name === 'CONSTANT' && method === 'RRF') fusion.constant = takeFactor(pairs, name);
    else if (name === 'ALPHA' && method === 'LINEAR') fusion.alpha = takeFactor(pairs, name);
    else if (name === 'BETA' && method === 'LINEAR') fusion.beta = takeFactor(pairs, name);
    else return false;
    return true;
  });
  if (names.has('ALPHA') !== names.has('BETA'))
    throwSearchError(`SEARCH_SYNTAX Missing value for ${names.has('ALPHA') ? 'BETA' : 'ALPHA'}`);
}
