/** The options of INCREX. */
import type { ByteString } from '../../../resp/byte-string.js';
import { SYNTAX_ERROR } from '../../../resp/errors/index.js';
import { ErrorReply } from '../../../resp/reply.js';
import { keywordAt } from '../../keywords.js';
import type { ExpiryArgument } from '../string-options.js';
import { FLOAT_ARITHMETIC, INTEGER_ARITHMETIC } from './arithmetic.js';

export interface IncrexOptions {
  byint?: ByteString;
  byfloat?: ByteString;
  lbound?: ByteString;
  ubound?: ByteString;
  saturate?: true;
  persist?: true;
  enx?: true;
  expiry?: ExpiryArgument;
}

const EXCLUSIVE = [
  ['byint', 'byfloat'],
  ['persist', 'expiry'],
  ['persist', 'enx'],
];

export function parseIncrexOptions(argv: readonly ByteString[]): IncrexOptions | ErrorReply {
  const options: IncrexOptions = {};
  for (let position = 2; position < argv.length; position++) {
    const word = keywordAt(argv, position);
    if (Object.hasOwn(options, word)) return SYNTAX_ERROR;
    if (word === 'saturate' || word === 'persist' || word === 'enx') options[word] = true;
    else if (!takeValue(options, word, argv, position++)) return SYNTAX_ERROR;
    if (EXCLUSIVE.some((names) => names.every((name) => name in options))) return SYNTAX_ERROR;
    const error = incrementError(word, argv[position]!);
    if (error !== null) return error;
  }
  return options;
}

function takeValue(
  options: IncrexOptions,
  word: string,
  argv: readonly ByteString[],
  position: number,
): boolean {
  const text = argv[position + 1];
  if (text === undefined) return false;
  if (word === 'byint' || word === 'byfloat' || word === 'lbound' || word === 'ubound') {
    options[word] = text;
    return true;
  }
  const isUnit = word === 'ex' || word === 'px' || word === 'exat' || word === 'pxat';
  if (!isUnit || options.expiry !== undefined) return false;
  options.expiry = { unit: word, text, position };
  return true;
}

/** Validates BYINT or BYFLOAT during parsing. The other values are validated after all options. */
function incrementError(word: string, text: ByteString): ErrorReply | null {
  if (word !== 'byint' && word !== 'byfloat') return null;
  const increment = (word === 'byint' ? INTEGER_ARITHMETIC : FLOAT_ARITHMETIC).parse(text, 'Increment');
  if (increment instanceof ErrorReply) return increment;
  return typeof increment === 'bigint' || increment.isFinite
    ? null
    : new ErrorReply('ERR BYFLOAT increment cannot be Infinity');
}
