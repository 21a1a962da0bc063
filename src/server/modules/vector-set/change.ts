/** Commands that change vector sets: VADD, VREM, VSETATTR. https://redis.io/docs/latest/commands/vadd/ */

import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { keywordAt } from '../../commands/keywords.js';
import type { ByteString } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, FALSE, type Reply, TRUE } from '../../resp/reply.js';
import * as errors from './errors.js';
import type { Quantization } from './vector.js';
import { parseVector } from './vector-arguments.js';
import { VECTOR_SET_COMMAND, vectorSetForWrite } from './vector-set-lookup.js';
import { VectorSetValue } from './vector-set-value.js';

interface AddArguments {
  readonly values: Float32Array;
  /** The number of dimensions given with REDUCE; null without it. */
  readonly reducedTo: number | null;
  readonly name: ByteString;
  quantization: Quantization;
  links: number;
  attributes: ByteString | null;
}

const USUAL_LINKS = 16;
const LINKS_RANGE = [4, 4096] as const;
const MAX_EFFORT = 1_000_000;

function runVadd(context: CommandContext, argv: readonly ByteString[]): Reply {
  const given = parseAdd(argv);
  if (given instanceof ErrorReply) return given;
  const key = argv[1]!;
  let set = vectorSetForWrite(context, key);
  if (set instanceof ErrorReply) return set;
  if (set === null) {
    const { values, reducedTo, quantization, links } = given;
    set = new VectorSetValue({
      dimensions: reducedTo ?? values.length,
      quantization,
      links,
      inputDimensions: reducedTo === null ? 0 : values.length,
    });
    context.db.set(key, set);
  } else {
    const mismatch = mismatchOf(set, given);
    if (mismatch !== null) return mismatch;
  }
  const isNew = set.set(given.name, set.vectorOf(given.values));
  if (given.attributes !== null) set.setAttributes(given.name, given.attributes);
  // Like Redis, replicate nothing if the element already existed.
  if (isNew) context.db.signalModified(key);
  return isNew ? TRUE : FALSE;
}

function parseAdd(argv: readonly ByteString[]): AddArguments | ErrorReply {
  let reducedTo: number | null = null;
  let position = 2;
  if (keywordAt(argv, position) === 'reduce') {
    reducedTo = Number(parseInteger(argv[position + 1]!) ?? 0);
    position += 2;
    if (reducedTo <= 0) return errors.INVALID_VECTOR;
  }
  const vector = parseVector(argv, position);
  if (vector === null || (reducedTo ?? 0) > vector.values.length) return errors.INVALID_VECTOR;
  const name = argv[vector.end];
  if (name === undefined) return wrongArity('VADD');
  const given: AddArguments = {
    values: vector.values,
    reducedTo,
    name,
    quantization: 'int8',
    links: USUAL_LINKS,
    attributes: null,
  };
  for (position = vector.end + 1; position < argv.length; position++) {
    const option = keywordAt(argv, position);
    const next = argv[position + 1];
    if (option === 'q8') {
      given.quantization = 'int8';
    } else if (option === 'bin') {
      given.quantization = 'bin';
    } else if (option === 'noquant') {
      given.quantization = 'f32';
    } else if (option === 'setattr' && next !== undefined) {
      given.attributes = next;
      position++;
    } else if (option === 'm' && next !== undefined) {
      const links = parseInteger(next);
      if (links === null || links < LINKS_RANGE[0] || links > LINKS_RANGE[1])
        return errors.invalidVectorOption('M');
      given.links = Number(links);
      position++;
    } else if (option === 'ef' && next !== undefined) {
      // EF is checked but unused, because the search is exhaustive.
      const effort = parseInteger(next);
      if (effort === null || effort < 1 || effort > MAX_EFFORT) return errors.invalidVectorOption('EF');
      position++;
    } else if (option !== 'cas') {
      return errors.INVALID_ELEMENT_OPTION;
    }
  }
  return given;
}

/** The error if VADD conflicts with the set's dimensions, quantization or M; otherwise null. */
function mismatchOf({ shape }: VectorSetValue, given: AddArguments): ErrorReply | null {
  const { length } = given.values;
  if (given.reducedTo !== null) {
    if (shape.inputDimensions === 0) return errors.PROJECTION_MISSING;
    if (shape.inputDimensions !== length) return errors.inputDimensionMismatch(length, shape.inputDimensions);
    if (shape.dimensions !== given.reducedTo) return errors.dimensionMismatch(length, shape.dimensions);
  } else if (shape.inputDimensions !== 0 || shape.dimensions !== length) {
    return errors.dimensionMismatch(length, shape.dimensions);
  }
  if (shape.quantization !== given.quantization) return errors.QUANTIZATION_DIFFERS;
  return shape.links === given.links ? null : errors.M_VALUE_MISMATCH;
}

function runVrem(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const set = vectorSetForWrite(context, key);
  if (set instanceof ErrorReply) return set;
  if (set === null || !set.delete(argv[2]!)) return FALSE;
  if (set.size === 0) context.db.delete(key);
  context.db.signalModified(key);
  return TRUE;
}

function runVsetattr(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const set = vectorSetForWrite(context, key);
  if (set instanceof ErrorReply) return set;
  if (set === null || set.get(argv[2]!) === undefined) return FALSE;
  set.setAttributes(argv[2]!, argv[3]!);
  context.db.signalModified(key);
  return TRUE;
}

export const vadd = {
  ...VECTOR_SET_COMMAND,
  name: 'VADD',
  summary: 'Adds an element with its vector to a vector set, or changes the vector of one that is there.',
  arity: -5,
  flags: ['write', 'denyoom', 'module'],
  run: runVadd,
} as const satisfies Command;

export const vrem = {
  ...VECTOR_SET_COMMAND,
  name: 'VREM',
  summary: 'Removes an element from a vector set.',
  arity: 3,
  flags: ['write', 'module'],
  run: runVrem,
} as const satisfies Command;

export const vsetattr = {
  ...VECTOR_SET_COMMAND,
  name: 'VSETATTR',
  summary: 'Sets or removes the attributes of an element.',
  arity: 4,
  flags: ['write', 'module', 'fast'],
  run: runVsetattr,
} as const satisfies Command;
