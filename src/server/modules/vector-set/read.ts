/**
 * The commands that read a vector set: VCARD, VDIM, VEMB, VGETATTR, VINFO, VISMEMBER, VLINKS, VRANDMEMBER, VRANGE.
 * https://redis.io/docs/latest/commands/?group=vector_set
 */

import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { keywordAt } from '../../commands/keywords.js';
import { distinctIndexes } from '../../commands/random-choice.js';
import { type ByteString, bytesToByteString } from '../../resp/byte-string.js';
import { wrongArity } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import {
  DoubleReply,
  ErrorReply,
  FALSE,
  MapReply,
  NULL_ARRAY,
  type Reply,
  SimpleString,
  TRUE,
} from '../../resp/reply.js';
import * as errors from './errors.js';
import { bytesOfVector, dequantize, type Quantization, type StoredVector } from './vector.js';
import { VECTOR_SET_COMMAND, vectorSetForRead } from './vector-set-lookup.js';
import type { VectorSetValue } from './vector-set-value.js';

/** @param missing the reply if the key does not exist. */
function readSet(
  context: CommandContext,
  argv: readonly ByteString[],
  missing: Reply,
  answer: (set: VectorSetValue) => Reply,
): Reply {
  const set = vectorSetForRead(context, argv[1]!);
  if (set === null) return missing;
  return set instanceof ErrorReply ? set : answer(set);
}

function runVemb(context: CommandContext, argv: readonly ByteString[]): Reply {
  const isRaw = argv.length === 4 && keywordAt(argv, 3) === 'raw';
  if (argv.length > 3 && !isRaw) return errors.INVALID_VECTOR_OPTION;
  return readSet(context, argv, null, (set) => {
    const element = set.get(argv[2]!);
    if (element === undefined) return null;
    const { quantization } = set.shape;
    if (isRaw) return rawReply(element.vector, quantization);
    return Array.from(dequantize(element.vector, quantization), (value) => new DoubleReply(value));
  });
}

/** The reply of VEMB RAW: the quantization, the stored bytes, the original L2 norm and, for int8, the range. */
function rawReply({ values, range, length }: StoredVector, quantization: Quantization): Reply {
  const head = [
    new SimpleString(quantization),
    bytesToByteString(bytesOfVector(values, quantization)),
    new DoubleReply(length),
  ];
  return quantization === 'int8' ? [...head, new DoubleReply(range)] : head;
}

function runVinfo(context: CommandContext, argv: readonly ByteString[]): Reply {
  return readSet(context, argv, NULL_ARRAY, (set) => {
    const { quantization, links, dimensions, inputDimensions } = set.shape;
    const facts: readonly (readonly [string, Reply])[] = [
      ['quant-type', new SimpleString(quantization)],
      ['hnsw-m', links],
      ['vector-dim', dimensions],
      ['projection-input-dim', inputDimensions],
      ['size', set.size],
      ['max-level', 0],
      ['attributes-count', set.attributeCount],
      ['vset-uid', 1],
      ['hnsw-max-node-uid', set.lastId],
    ];
    return new MapReply(facts.flatMap(([name, value]) => [new SimpleString(name), value]));
  });
}

/** Simulates Redis's graph as a single level, in which each element links to its nearest neighbours. */
function runVlinks(context: CommandContext, argv: readonly ByteString[]): Reply {
  const withScores = argv.length === 4 && keywordAt(argv, 3) === 'withscores';
  if (argv.length > 3 && !withScores) return wrongArity('VLINKS');
  return readSet(context, argv, null, (set) => {
    const element = set.get(argv[2]!);
    if (element === undefined) return null;
    const links = set
      .nearest(element.vector, 2 * set.shape.links, (other) => other !== element)
      .sort(([, one], [, other]) => one.id - other.id);
    if (!withScores) return [links.map(([name]) => name)];
    const flat = links.flatMap(([name, , distance]): Reply[] => [name, new DoubleReply(1 - distance / 2)]);
    return [context.session.protocol === 2 ? flat : new MapReply(flat)];
  });
}

function runVrandmember(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length > 3) return wrongArity('VRANDMEMBER');
  const { random } = context.node;
  const count = argv.length === 3 ? parseInteger(argv[2]!) : 1;
  if (count === null) return errors.RANDOM_COUNT_NOT_AN_INTEGER;
  return readSet(context, argv, argv.length === 2 ? null : [], (set) => {
    const nameAt = (rank: number): ByteString => set.sortedNames().at(rank).member;
    if (argv.length === 2) return nameAt(random.below(set.size));
    if (count < 0) return Array.from({ length: -Number(count) }, () => nameAt(random.below(set.size)));
    if (count >= set.size) return [...set.names()];
    return distinctIndexes(set.size, Number(count), true, random).map(nameAt);
  });
}

/** Parses a VRANGE bound (`-`, `+`, `[name` or `(name`); null if it is invalid. */
function parseEdge(text: ByteString): { readonly name: ByteString; readonly isIncluded: boolean } | null {
  if (text === '-' || text === '+') return { name: text, isIncluded: true };
  if (text.length < 2 || !/^[[(]/.test(text)) return null;
  return { name: text.slice(1), isIncluded: text.startsWith('[') };
}

function runVrange(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length > 5) return wrongArity('VRANGE');
  const [, , from = '', to = ''] = argv;
  if (from === '+' || to === '-') return errors.RANGE_SIGNS_MISPLACED;
  const start = parseEdge(from);
  if (start === null) return errors.INVALID_RANGE_START;
  const end = parseEdge(to);
  if (end === null) return errors.INVALID_RANGE_END;
  const count = argv.length === 5 ? parseInteger(argv[4]!) : -1;
  if (count === null) return errors.INVALID_RANGE_COUNT;
  return readSet(context, argv, [], (set) => {
    const names = set.sortedNames();
    const rankOf = (name: ByteString, isAfter: boolean): number =>
      names.rankOfFirst(({ member }) => (isAfter ? member > name : member >= name));
    const first = from === '-' ? 0 : rankOf(start.name, !start.isIncluded);
    const stop = to === '+' ? set.size : rankOf(end.name, end.isIncluded);
    return names
      .slice(first, count < 0 ? stop : Math.min(stop, first + Number(count)))
      .map(({ member }) => member);
  });
}

const reading = { ...VECTOR_SET_COMMAND, flags: ['readonly', 'module', 'fast'] } as const;

export const vcard = {
  ...reading,
  name: 'VCARD',
  summary: 'Counts the elements of a vector set.',
  arity: 2,
  run: (context, argv) => readSet(context, argv, 0, (set) => set.size),
} as const satisfies Command;

export const vdim = {
  ...reading,
  name: 'VDIM',
  summary: 'Reports how many dimensions the vectors of a vector set have.',
  arity: 2,
  run: (context, argv) => readSet(context, argv, errors.VECTOR_KEY_MISSING, (set) => set.shape.dimensions),
} as const satisfies Command;

export const vemb = {
  ...reading,
  name: 'VEMB',
  summary: 'Returns the vector of an element.',
  arity: -3,
  run: runVemb,
} as const satisfies Command;

export const vgetattr = {
  ...reading,
  name: 'VGETATTR',
  summary: 'Returns the attributes of an element.',
  arity: 3,
  run: (context, argv) => readSet(context, argv, null, (set) => set.get(argv[2]!)?.attributes ?? null),
} as const satisfies Command;

export const vinfo = {
  ...reading,
  name: 'VINFO',
  summary: 'Describes a vector set.',
  arity: 2,
  run: runVinfo,
} as const satisfies Command;

export const vismember = {
  ...reading,
  name: 'VISMEMBER',
  summary: 'Checks whether a vector set has an element.',
  documentedSince: { redis: '8.2.0' },
  arity: 3,
  flags: ['readonly', 'module'],
  run: (context, argv) =>
    readSet(context, argv, FALSE, (set) => (set.get(argv[2]!) === undefined ? FALSE : TRUE)),
} as const satisfies Command;

export const vlinks = {
  ...reading,
  name: 'VLINKS',
  summary: 'Lists the neighbours of an element.',
  arity: -3,
  run: runVlinks,
} as const satisfies Command;

export const vrandmember = {
  ...reading,
  name: 'VRANDMEMBER',
  summary: 'Returns random elements of a vector set.',
  arity: -2,
  flags: ['readonly', 'module'],
  run: runVrandmember,
} as const satisfies Command;

export const vrange = {
  ...reading,
  name: 'VRANGE',
  summary: 'Lists the elements of a vector set by their names, from one to another.',
  since: { redis: '8.4.0' },
  arity: -4,
  flags: ['readonly', 'module'],
  run: runVrange,
} as const satisfies Command;
