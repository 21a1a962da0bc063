/** Commands that read documents. https://redis.io/docs/latest/commands/?group=json */
import type { CommandContext } from '../../commands/context.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';
import { JsonError, NO_ARRAY, NO_KEY, NO_OBJECT, NO_PATH, throwJsonError, wrongPathType } from './errors.js';
import type { JsonValue } from './json-value.js';
import { MAX_DOCUMENT_BYTES, REPLY_TOO_LARGE } from './limits.js';
import {
  type Argv,
  checkReplySize,
  documentForRead,
  failArity,
  firstMatchOrFail,
  integerArgument,
  matchesIn,
  requireUtf8,
  valuesIn,
} from './lookup.js';
import { parseJsonDocument } from './parse-json.js';
import { isLegacyPath, parsePath } from './parse-path.js';
import { COMPACT, type Printable, printJson } from './print-json.js';
import { isResp3, jsonToResp, parseReplyFormat, type ReplyFormat, replyInFormat } from './replies.js';
import { equals, isArray, isObject, isString, type Json, MAX_INTEGER, sizeOf } from './tree.js';

const matchedValues = (document: JsonValue, path: ByteString): Json[] =>
  matchesIn(document, path).map((match) => match.value);

/** Turns a JsonError into null, for commands that reply with null to an unusable path. */
function orNull<Result>(attempt: () => Result): Result | null {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof JsonError) return null;
    throw error;
  }
}

const parses = (path: ByteString): boolean => orNull(() => parsePath(path)) !== null;

export function jsonGet(context: CommandContext, argv: Argv): Reply {
  const layout = { ...COMPACT };
  const paths: ByteString[] = [];
  let format: ReplyFormat = 'string';
  for (let at = 2; at < argv.length; at++) {
    const word = toLowerAscii(argv[at]!);
    if (word === 'indent' || word === 'newline' || word === 'space')
      layout[word] = requireUtf8(argv[++at] ?? failArity(context));
    else if (word === 'format') {
      const name = argv[++at] ?? failArity(context);
      if (paths.length === 0 || isResp3(context)) format = parseReplyFormat(context, name, 'strings');
    } else if (word !== 'noescape') paths.push(argv[at]!);
  }
  const document = documentForRead(context, argv[1]!);
  if (document === null) return null;
  if (paths.length === 0) paths.push('.');
  if (format !== 'string') {
    const lists = paths.map((path) => (parses(path) ? matchedValues(document, path) : []));
    checkReplySize(lists.flat());
    return lists.map((values) => values.map((value) => replyInFormat(value, format, layout)));
  }
  const areLegacy = paths.every(isLegacyPath);
  const found = (path: ByteString): Printable =>
    areLegacy ? firstMatchOrFail(matchedValues(document, path)) : valuesIn(document, path);
  if (paths.length === 1) return printJson(found(paths[0]!), layout);
  // Among several paths, Redis leaves out those that do not parse.
  const valid = paths.filter(parses);
  return printJson(new Map(valid.map((path) => [path, found(path)])), layout);
}

export function jsonMget(context: CommandContext, argv: Argv): Reply {
  const path = argv.at(-1)!;
  const lists = argv.slice(1, -1).map((key) =>
    orNull(() => {
      const document = documentForRead(context, key);
      if (document === null) return null;
      const values = matchedValues(document, path);
      return isLegacyPath(path) ? [firstMatchOrFail(values)] : values;
    }),
  );
  checkReplySize(lists.flatMap((values) => values ?? []));
  let length = 0;
  return lists.map((values) => {
    const text = values && printJson(isLegacyPath(path) ? firstMatchOrFail(values) : values);
    // The size is checked again, because escapes can make the text longer than the values.
    length += text?.length ?? 0;
    return length > MAX_DOCUMENT_BYTES ? throwJsonError(REPLY_TOO_LARGE) : text;
  });
}

function typeName(value: Json): string {
  if (value === null) return 'null';
  if (typeof value === 'bigint') return value <= MAX_INTEGER ? 'integer' : 'number';
  return isArray(value) ? 'array' : typeof value;
}

export function jsonTypeCommand(context: CommandContext, [, key, path = '.']: Argv): Reply {
  const document = documentForRead(context, key!);
  let reply: Reply = null;
  if (document !== null) {
    const names = (): string[] => matchedValues(document, path).map(typeName);
    reply = isLegacyPath(path) ? (orNull(names)?.[0] ?? null) : names();
  }
  return isResp3(context) ? [reply] : reply;
}

export function jsonResp(context: CommandContext, [, key, path = '.']: Argv): Reply {
  const document = documentForRead(context, key!);
  if (document === null) return null;
  return isLegacyPath(path)
    ? jsonToResp(firstMatchOrFail(matchedValues(document, path)))
    : valuesIn(document, path).map(jsonToResp);
}

interface Measure {
  /** Computes the reply for one value; null if the value has another type. */
  readonly of: (value: Json) => Reply;
  /** The error for a missing key with JSONPath. */
  readonly noKey: string;
  /** The error for a legacy path that matches nothing. If it is absent, the reply is null. */
  readonly noMatch?: string;
  readonly wrongType: string;
}

function measuring({ of, noKey, noMatch, wrongType }: Measure) {
  return (context: CommandContext, [, key, path = '.']: Argv): Reply => {
    const document = documentForRead(context, key!);
    if (!isLegacyPath(path)) return matchedValues(document ?? throwJsonError(noKey), path).map(of);
    if (document === null) return null;
    const value = (
      noMatch === undefined ? orNull(() => matchedValues(document, path)) : matchedValues(document, path)
    )?.[0];
    if (value === undefined) return noMatch === undefined ? null : throwJsonError(noMatch);
    return of(value) ?? throwJsonError(wrongType);
  };
}

export const jsonStrlen = measuring({
  of: (value) => (isString(value) ? value.length : null),
  noKey: NO_KEY,
  noMatch: NO_PATH,
  wrongType: wrongPathType('string'),
});
export const arrlen = measuring({
  of: (value) => (isArray(value) ? value.items.length : null),
  noKey: NO_KEY,
  noMatch: NO_PATH,
  wrongType: NO_ARRAY,
});
export const objlen = measuring({
  of: (value) => (isObject(value) ? value.names.length : null),
  noKey: NO_OBJECT,
  wrongType: wrongPathType('object'),
});
export const objkeys = measuring({
  of: (value) => (isObject(value) ? [...value.names] : null),
  noKey: NO_KEY,
  wrongType: NO_OBJECT,
});

export function arrindex(context: CommandContext, argv: Argv): Reply {
  const [, key, path, text, from = '0', to = '0'] = argv;
  const start = integerArgument(from);
  const stop = integerArgument(to);
  if (argv.length > 6) failArity(context);
  const wanted = parseJsonDocument(requireUtf8(text!), { errorPrefix: 'ERR ' });
  const values = matchedValues(documentForRead(context, key!) ?? throwJsonError(NO_PATH), path!);
  const search = (value: Json): number | null => {
    if (!isArray(value)) return null;
    const { length } = value.items;
    const end = stop === 0 ? length : stop < 0 ? length + stop : Math.min(stop, length);
    for (let at = Math.max(start < 0 ? length + start : Math.min(start, length - 1), 0); at < end; at++)
      if (equals(wanted, value.items[at])) return at;
    return -1;
  };
  return isLegacyPath(path!)
    ? (search(firstMatchOrFail(values)) ?? throwJsonError(wrongPathType('array')))
    : values.map(search);
}

export function jsonDebug(context: CommandContext, [, subcommand, key, path = '.']: Argv): Reply {
  const name = toLowerAscii(subcommand!);
  if (name === 'help')
    return ['MEMORY <key> [path] - reports memory usage', 'HELP                - this message'];
  if (name !== 'memory') throwJsonError('ERR unknown subcommand - try `JSON.DEBUG HELP`');
  const document = documentForRead(context, key ?? failArity(context));
  if (document === null) return isLegacyPath(path) ? 0 : [];
  const values = matchedValues(document, path);
  return isLegacyPath(path) ? sizeOf(firstMatchOrFail(values)) : values.map(sizeOf);
}
