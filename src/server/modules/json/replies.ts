/** JSON values as RESP: for JSON.RESP, and for the FORMAT option of RESP3. */
import type { CommandContext } from '../../commands/context.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { BooleanReply, DoubleReply, MapReply, type Reply, SimpleString } from '../../resp/reply.js';
import { throwJsonError } from './errors.js';
import { type JsonFormatting, printJson } from './print-json.js';
import { isArray, isObject, type Json, JsonContainer, type JsonObject, MAX_INTEGER } from './tree.js';

const FORMATS = ['string', 'strings', 'expand1', 'expand'] as const;
export type ReplyFormat = (typeof FORMATS)[number];

export const isResp3 = (context: CommandContext): boolean => context.session.protocol === 3;

export function parseReplyFormat(
  context: CommandContext,
  word: ByteString,
  refused: ReplyFormat,
): ReplyFormat {
  const format =
    FORMATS.find((each) => each === toLowerAscii(word)) ?? throwJsonError('ERR wrong reply format');
  if (format === refused) throwJsonError('ERR wrong reply format');
  if (!isResp3(context)) throwJsonError('ERR FORMAT argument is not supported on RESP2');
  return format;
}

export function numberReply(value: bigint | number): Reply {
  return typeof value === 'bigint' && value <= MAX_INTEGER ? value : new DoubleReply(Number(value));
}

const flatMembers = (object: JsonObject, convert: (value: Json) => Reply): Reply[] =>
  object.names.flatMap((name, index) => [name, convert(object.items[index]!)]);

export function jsonToResp(value: Json): Reply {
  if (isArray(value)) return [new SimpleString('['), ...value.items.map(jsonToResp)];
  if (isObject(value)) return [new SimpleString('{'), ...flatMembers(value, jsonToResp)];
  if (typeof value === 'boolean') return new SimpleString(String(value));
  return value === null || typeof value === 'string' ? value : numberReply(value);
}

function expanded(value: Json): Reply {
  if (isArray(value)) return value.items.map(expanded);
  if (isObject(value)) return new MapReply(flatMembers(value, expanded));
  if (typeof value === 'boolean') return new BooleanReply(value);
  return value === null || typeof value === 'string' ? value : numberReply(value);
}

/** EXPAND gives RESP3 types throughout; EXPAND1 gives strings, arrays and objects as JSON text. */
export function replyInFormat(value: Json, format: ReplyFormat, layout?: JsonFormatting): Reply {
  const isText =
    format === 'expand1' ? typeof value === 'string' || value instanceof JsonContainer : format !== 'expand';
  return isText ? printJson(value, layout) : expanded(value);
}
