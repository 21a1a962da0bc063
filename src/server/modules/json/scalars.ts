/** Commands that change numbers, booleans and strings. https://redis.io/docs/latest/commands/json.numincrby/ */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';
import { NO_PATH, throwJsonError, wrongPathType } from './errors.js';
import { type Argv, requireUtf8, resultsForPathSyntax, updateMatches } from './lookup.js';
import { parseJsonDocument } from './parse-json.js';
import { isLegacyPath } from './parse-path.js';
import { printJson } from './print-json.js';
import { isResp3, numberReply } from './replies.js';
import { isNumber, isString, type Json, MAX_INTEGER, MIN_INTEGER } from './tree.js';

const OVERFLOW = 'ERR numeric overflow';

function arithmetic(
  event: string,
  onIntegers: (one: bigint, other: bigint) => bigint,
  onFloats: (one: number, other: number) => number,
) {
  const calculate = (value: bigint | number, operand: Json): bigint | number => {
    if (!isNumber(operand)) return throwJsonError('bad input number');
    if (typeof value === 'number' || typeof operand === 'number' || value > MAX_INTEGER)
      return onFloats(Number(value), Number(operand));
    const result = onIntegers(value, operand);
    return result >= MIN_INTEGER && result <= MAX_INTEGER ? result : throwJsonError(OVERFLOW);
  };
  return (context: CommandContext, [, key, path, text]: Argv): Reply => {
    let operand: Json = null;
    const results = updateMatches(context, key!, path!, {
      event,
      accepts: isNumber,
      noMatch: isResp3(context) ? null : `${NO_PATH} or does not contains a number`,
      prepare() {
        operand = parseJsonDocument(requireUtf8(text!), { errorPrefix: 'ERR ' });
      },
      change(value, match, document) {
        const result = calculate(value, operand);
        if (!Number.isFinite(Number(result))) throwJsonError('ERR result is not a number');
        document.put(match, result);
        return result;
      },
    });
    if (isResp3(context)) return results.map((result) => (result === null ? null : numberReply(result)));
    return printJson(resultsForPathSyntax(path!, results));
  };
}

function power(base: bigint, exponent: bigint): bigint {
  const isSmallBase = base >= -1n && base <= 1n;
  if (exponent < 0n || exponent >= (isSmallBase ? 2n ** 32n : 64n)) throwJsonError(OVERFLOW);
  return base ** (exponent < 64n ? exponent : 2n + (exponent % 2n));
}

export const numincrby = arithmetic(
  'json.numincrby',
  (one, other) => one + other,
  (one, other) => one + other,
);
export const nummultby = arithmetic(
  'json.nummultby',
  (one, other) => one * other,
  (one, other) => one * other,
);
export const numpowby = arithmetic('json.numpowby', power, Math.pow);

export function toggle(context: CommandContext, [, key, path]: Argv): Reply {
  const results = updateMatches(context, key!, path!, {
    event: 'json.toggle',
    accepts: (value) => typeof value === 'boolean',
    noMatch: `${NO_PATH} or not a bool`,
    change(value, match, document) {
      document.put(match, !value);
      return !value;
    },
  });
  return isLegacyPath(path!)
    ? String(results.at(-1))
    : results.map((result) => (result === null ? null : Number(result)));
}

export function strappend(context: CommandContext, argv: Argv): Reply {
  const [path, text] = argv.length > 3 ? [argv[2]!, argv[3]!] : ['.', argv[2]!];
  let suffix: ByteString = '';
  const results = updateMatches(context, argv[1]!, path, {
    event: 'json.strappend',
    accepts: isString,
    noMatch: `${NO_PATH} or not a string`,
    prepare(document, accepted) {
      if (accepted.length === 0) return;
      const value = parseJsonDocument(requireUtf8(text), { errorPrefix: 'ERR ' });
      suffix = isString(value) ? value : throwJsonError(wrongPathType('string'));
      document.checkRoom(accepted, [suffix]);
    },
    change(value, match, document) {
      document.put(match, value + suffix);
      return value.length + suffix.length;
    },
  });
  return resultsForPathSyntax(path, results);
}
