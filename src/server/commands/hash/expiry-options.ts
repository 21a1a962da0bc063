/** Parses the options of HSETEX and HGETEX. Redis 8.4 and later accept them in any order. */
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { ErrorReply } from '../../resp/reply.js';
import type { Int64 } from '../../structures/int64.js';
import type { CommandContext } from '../context.js';
import { keywordAt } from '../keywords.js';
import { NO_OPTIONS, parseStringOptions, type StringOptions } from '../string/string-options.js';
import {
  allowsFieldsAnywhere,
  type FieldRange,
  fieldExpiryTime,
  fieldsAfterCount,
  indexOfFieldsKeyword,
  parseNumFields,
  parseTrailingFields,
} from './field-arguments.js';

export type FieldExpiryCommand = 'hget' | 'hset';

export interface FieldOptions extends FieldRange, Pick<StringOptions, 'condition' | 'fieldCondition'> {
  readonly keepTtl: boolean;
  readonly persist: boolean;
  readonly expiry: StringOptions['expiry'];
}

export function parseFieldOptions(
  context: CommandContext,
  argv: readonly ByteString[],
  command: FieldExpiryCommand,
): FieldOptions | ErrorReply {
  const isReading = command === 'hget';
  const endsWithFields = !allowsFieldsAnywhere(context.node.version);
  if (isReading && endsWithFields) return parseReadingInOrder(context, argv);
  const width = isReading ? 1 : 2;
  const options: StringOptions = { ...NO_OPTIONS };
  let fields: FieldRange | null = null;
  for (let position = 2; position < argv.length; position++) {
    const word = keywordAt(argv, position);
    switch (word) {
      case 'fields': {
        if (fields !== null) return errors.FIELDS_REPEATED;
        if (endsWithFields && position + 2 >= argv.length) return errors.wrongArity('hsetex');
        if (position + 1 >= argv.length) return errors.TOO_FEW_FIELDS;
        const count = parseNumFields(argv[position + 1]!);
        if (count === null) return errors.FIELD_COUNT_INVALID;
        fields = { start: position + 2, end: position + 2 + count * width };
        if (endsWithFields && fields.end !== argv.length) return errors.wrongArity('hsetex');
        if (fields.end > argv.length) return errors.TOO_FEW_FIELDS;
        position = fields.end - 1;
        break;
      }
      case 'ex':
      case 'px':
      case 'exat':
      case 'pxat': {
        if (hasTime(options)) return errors.severalExpireTimes(isReading ? 'PERSIST' : 'KEEPTTL');
        const text = argv[position + 1];
        if (text === undefined) return errors.MISSING_EXPIRE_TIME;
        const atMs = expiryOf(context, { unit: word, text }, false);
        if (atMs instanceof ErrorReply) return atMs;
        options.expiry = { unit: word, text, position };
        position++;
        break;
      }
      case 'persist':
      case 'keepttl':
        if (isReading !== (word === 'persist')) return errors.UNSUPPORTED_ARGUMENT;
        if (hasTime(options)) return errors.severalExpireTimes(isReading ? 'PERSIST' : 'KEEPTTL');
        if (isReading) options.persist = true;
        else options.keepTtl = true;
        break;
      case 'fnx':
      case 'fxx':
        if (isReading) return errors.UNSUPPORTED_ARGUMENT;
        if (options.fieldCondition !== null) return errors.SEVERAL_FIELD_CONDITIONS;
        options.fieldCondition = word;
        break;
      default:
        return errors.unknownArgument(argv[position]!);
    }
  }
  return fields === null ? errors.FIELDS_MISSING : { ...options, ...fields };
}

/** Parses HGETEX before Redis 8.4: at most one option, then FIELDS. */
function parseReadingInOrder(
  context: CommandContext,
  argv: readonly ByteString[],
): FieldOptions | ErrorReply {
  const word = keywordAt(argv, 2);
  const unit = (['ex', 'px', 'exat', 'pxat'] as const).find((one) => one === word);
  const expiry = unit === undefined ? null : { unit, text: argv[3]!, position: 2 };
  if (expiry !== null) {
    const atMs = argv.length < 6 ? errors.wrongArity('hgetex') : expiryOf(context, expiry, false);
    if (atMs instanceof ErrorReply) return atMs;
  }
  const persist = word === 'persist';
  const fields = parseTrailingFields(argv, expiry !== null ? 4 : persist ? 3 : 2);
  return fields instanceof ErrorReply ? fields : { ...NO_OPTIONS, expiry, persist, ...fields };
}

/** Valkey's parser. The caller validates the expiry time after looking up the key. */
export function parseFieldOptionsOfValkey(
  { node }: CommandContext,
  argv: readonly ByteString[],
  command: FieldExpiryCommand,
): FieldOptions | ErrorReply {
  // As in Valkey, a key named FIELDS is mistaken for the keyword.
  const at = indexOfFieldsKeyword(argv, 1);
  if (at === null) return errors.FIELD_COUNT_MISMATCH;
  const options = parseStringOptions(argv, [2, at], command, node.version);
  if (options instanceof ErrorReply) return options;
  const fields = fieldsAfterCount(argv, at + 1, command === 'hget' ? 1 : 2);
  return fields instanceof ErrorReply ? fields : { ...options, ...fields };
}

export function expiryOf(
  context: CommandContext,
  { unit, text }: Pick<NonNullable<StringOptions['expiry']>, 'unit' | 'text'>,
  isValkey: boolean,
): Int64 | ErrorReply {
  const baseMs = unit === 'ex' || unit === 'px' ? context.nowMs : 0;
  return fieldExpiryTime(context, text, baseMs, unit === 'ex' || unit === 'exat' ? 1000 : 1, isValkey);
}

function hasTime({ expiry, persist, keepTtl }: StringOptions): boolean {
  return expiry !== null || persist || keepTtl;
}
