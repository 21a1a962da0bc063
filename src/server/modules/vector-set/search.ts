/** VSIM: finds the elements most similar to a vector, by exhaustive search. https://redis.io/docs/latest/commands/vsim/ */

import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { keywordAt } from '../../commands/keywords.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { parseInteger } from '../../resp/integer.js';
import { DoubleReply, ErrorReply, MapReply, type Reply } from '../../resp/reply.js';
import * as errors from './errors.js';
import { dequantize, type StoredVector, storedVectorOf } from './vector.js';
import { parseVector } from './vector-arguments.js';
import { compileFilter, FilterSyntaxError, type VectorFilter } from './vector-filter.js';
import { VECTOR_SET_COMMAND, vectorSetForRead } from './vector-set-lookup.js';
import type { FoundElement, VectorSetValue } from './vector-set-value.js';

interface SearchOptions {
  count: number;
  /** EPSILON: elements whose distance, on a scale from 0 to 1, is greater are left out. */
  epsilon: number;
  filter: VectorFilter | null;
  withScores: boolean;
  withAttributes: boolean;
}

const USUAL_COUNT = 10;
const MAX_EFFORT = 1_000_000;

function runVsim(context: CommandContext, argv: readonly ByteString[]): Reply {
  const set = vectorSetForRead(context, argv[1]!);
  if (set === null) return [];
  if (set instanceof ErrorReply) return set;
  const asked = askedVector(set, argv);
  if (asked instanceof ErrorReply) return asked;
  const options = parseOptions(argv, asked.end);
  if (options instanceof ErrorReply) return options;
  const { count, epsilon, filter } = options;
  const found = set.nearest(
    asked.vector,
    count,
    ({ attributes }, distance) => distance / 2 <= epsilon && (filter === null || filter(attributes)),
  );
  return resultReply(found, options, context.session.protocol);
}

interface AskedVector {
  readonly vector: StoredVector;
  readonly end: number;
}

/** Parses the query vector, given as `ELE element`, FP32 or VALUES. */
function askedVector(set: VectorSetValue, argv: readonly ByteString[]): AskedVector | ErrorReply {
  const { dimensions, inputDimensions, quantization } = set.shape;
  if (keywordAt(argv, 2) === 'ele') {
    const element = set.get(argv[3]!);
    if (element === undefined) return errors.ELEMENT_MISSING;
    return { vector: storedVectorOf(dequantize(element.vector, quantization), quantization), end: 4 };
  }
  const given = parseVector(argv, 2);
  if (given === null) return errors.INVALID_VECTOR;
  const { values, end } = given;
  if (inputDimensions !== 0 && values.length === inputDimensions)
    return { vector: set.vectorOf(values), end };
  if (values.length !== dimensions) return errors.dimensionMismatch(values.length, dimensions);
  return { vector: storedVectorOf(values, quantization), end };
}

function parseOptions(argv: readonly ByteString[], start: number): SearchOptions | ErrorReply {
  const options: SearchOptions = {
    count: USUAL_COUNT,
    epsilon: Number.POSITIVE_INFINITY,
    filter: null,
    withScores: false,
    withAttributes: false,
  };
  for (let position = start; position < argv.length; position++) {
    const option = keywordAt(argv, position);
    if (option === 'withscores') {
      options.withScores = true;
    } else if (option === 'withattribs') {
      options.withAttributes = true;
    } else if (option !== 'truth' && option !== 'nothread') {
      const value = argv[++position];
      const refusal = value === undefined ? errors.VSIM_SYNTAX : setOption(options, option, value);
      if (refusal !== null) return refusal;
    }
  }
  return options;
}

/** Applies an option that has a value. @returns the error, or null if it is valid. */
function setOption(options: SearchOptions, option: string, value: ByteString): ErrorReply | null {
  const number = parseInteger(value);
  switch (option) {
    case 'count':
      if (number === null || number <= 0) return errors.invalidVectorOption('COUNT');
      options.count = Number(number);
      return null;
    case 'ef':
      return number === null || number < 1 || number > MAX_EFFORT ? errors.invalidVectorOption('EF') : null;
    case 'filter-ef':
      return number === null || number < 1 ? errors.invalidVectorOption('FILTER-EF') : null;
    case 'epsilon': {
      const epsilon = parseDouble(value);
      if (epsilon === null || !(epsilon > 0)) return errors.invalidVectorOption('EPSILON');
      options.epsilon = epsilon;
      return null;
    }
    case 'filter':
      try {
        options.filter = compileFilter(value);
        return null;
      } catch (error) {
        if (!(error instanceof FilterSyntaxError)) throw error;
        return errors.filterSyntaxError(error.near);
      }
    default:
      return errors.VSIM_SYNTAX;
  }
}

function resultReply(
  found: readonly FoundElement[],
  { withScores, withAttributes }: SearchOptions,
  protocol: 2 | 3,
): Reply {
  const details = found.map(([, { attributes }, distance]): Reply[] => [
    ...(withScores ? [new DoubleReply(1 - distance / 2)] : []),
    ...(withAttributes ? [attributes] : []),
  ]);
  if (!withScores && !withAttributes) return found.map(([name]) => name);
  if (protocol === 2) return found.flatMap(([name], index) => [name, ...(details[index] as Reply[])]);
  return new MapReply(
    found.flatMap(([name], index) => {
      const detail = details[index] as Reply[];
      return [name, detail.length === 1 ? (detail[0] as Reply) : detail];
    }),
  );
}

export const vsim = {
  ...VECTOR_SET_COMMAND,
  name: 'VSIM',
  summary: 'Finds the elements of a vector set that are most like a vector or an element.',
  arity: -4,
  flags: ['readonly', 'module'],
  run: runVsim,
} as const satisfies Command;
