/**
 * Parses the options and expiry times of SET, GETEX, MSETEX, and Valkey's HSETEX and HGETEX
 * (parseExtendedStringArgumentsOrReply in t_string.c, parseExtendedCommandArgumentsOrReply in Valkey).
 */
import type { RedisVersion } from '../../releases/releases.js';
import { inValkey, type ReleasePredicate, since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { invalidExpireTime, NOT_AN_INTEGER, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import type { ErrorReply } from '../../resp/reply.js';
import { addInt64, type Int64, multiplyInt64 } from '../../structures/int64.js';
import type { CommandContext } from '../context.js';
import type { ValueCondition } from './comparison.js';

const refusesNxWithGet = until('7.0');
/** Since Valkey 9.1, HSETEX accepts NX and XX. */
const hasKeyConditions = since({ valkey: '9.1.0' });

/** The expiry option: seconds or milliseconds, relative or as a Unix time. */
export type ExpiryUnit = 'ex' | 'px' | 'exat' | 'pxat';

export interface ExpiryArgument {
  readonly unit: ExpiryUnit;
  readonly text: ByteString;
  /** The argv position of the unit. */
  readonly position: number;
}

export interface StringOptions {
  condition: 'nx' | 'xx' | null;
  /** The condition on hash fields (HSETEX). */
  fieldCondition: 'fnx' | 'fxx' | null;
  comparison: ValueCondition | null;
  get: boolean;
  keepTtl: boolean;
  persist: boolean;
  expiry: ExpiryArgument | null;
}

export const NO_OPTIONS: Readonly<StringOptions> = {
  condition: null,
  fieldCondition: null,
  comparison: null,
  get: false,
  keepTtl: false,
  persist: false,
  expiry: null,
};

/** The kind of command whose options are parsed. */
export type StringOptionsCommand = 'get' | 'set' | 'mset' | 'hget' | 'hset';

const COMPARISONS: Readonly<Record<ValueCondition['kind'], ReleasePredicate>> = {
  ifeq: since({ redis: '8.4.0', valkey: '8.1.0' }),
  ifne: since({ redis: '8.4.0' }),
  ifdeq: since({ redis: '8.4.0' }),
  ifdne: since({ redis: '8.4.0' }),
};

/** Parses the options in argv[start..end). */
export function parseStringOptions(
  argv: readonly ByteString[],
  [start, end]: readonly [start: number, end: number],
  command: StringOptionsCommand,
  version: RedisVersion,
): StringOptions | ErrorReply {
  const options: StringOptions = { ...NO_OPTIONS };
  const isReading = command === 'get' || command === 'hget';
  for (let position = start; position < end; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    const next = position + 1 < end ? argv[position + 1] : undefined;
    switch (option) {
      case 'nx':
      case 'xx': {
        const isExcluded = options.comparison !== null && inValkey(version);
        if (command === 'hset' && !hasKeyConditions(version)) return SYNTAX_ERROR;
        if (isReading || isExcluded || isOther(options.condition, option)) return SYNTAX_ERROR;
        options.condition = option;
        break;
      }
      case 'fnx':
      case 'fxx':
        if (command !== 'hset' || isOther(options.fieldCondition, option)) return SYNTAX_ERROR;
        options.fieldCondition = option;
        break;
      case 'ifeq':
      case 'ifne':
      case 'ifdeq':
      case 'ifdne': {
        const given = options.comparison;
        const isRepeated = given !== null && (inValkey(version) || given.kind !== option);
        if (command !== 'set' || !COMPARISONS[option](version) || next === undefined) return SYNTAX_ERROR;
        if (isRepeated || options.condition !== null) return SYNTAX_ERROR;
        options.comparison = { kind: option, with: next };
        position++;
        break;
      }
      case 'get':
        if (command !== 'set') return SYNTAX_ERROR;
        options.get = true;
        break;
      case 'keepttl':
        if (isReading || options.expiry !== null) return SYNTAX_ERROR;
        options.keepTtl = true;
        break;
      case 'persist':
        if (!isReading || options.expiry !== null) return SYNTAX_ERROR;
        options.persist = true;
        break;
      case 'ex':
      case 'px':
      case 'exat':
      case 'pxat': {
        // The same unit may come again; the last one counts.
        const isExcluded = options.keepTtl || options.persist;
        if (next === undefined || isExcluded || isOther(options.expiry?.unit ?? null, option)) {
          return SYNTAX_ERROR;
        }
        options.expiry = { unit: option, text: next, position };
        position++;
        break;
      }
      default:
        return SYNTAX_ERROR;
    }
  }
  return options.get && options.condition === 'nx' && refusesNxWithGet(version) ? SYNTAX_ERROR : options;
}

function isOther<T>(given: T | null, option: T): boolean {
  return given !== null && given !== option;
}

/** The key's expiry in Unix ms: always positive, but possibly in the past. */
export function expiryTime(context: CommandContext, { unit, text }: ExpiryArgument): Int64 | ErrorReply {
  const given = parseInteger(text);
  if (given === null) return NOT_AN_INTEGER;
  if (given <= 0) return invalidExpireTime(context.command.fullName);
  let atMs: Int64 | null = unit === 'ex' || unit === 'exat' ? multiplyInt64(given, 1000) : given;
  if (atMs !== null && (unit === 'ex' || unit === 'px')) atMs = addInt64(atMs, context.nowMs);
  return atMs ?? invalidExpireTime(context.command.fullName);
}
