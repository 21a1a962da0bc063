/** Commands that read documents. https://redis.io/docs/latest/commands/?group=json */
import type { CommandContext } from '../../commands/context.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';
import { fail, JsonError, NO_ARRAY, NO_KEY, NO_OBJECT, NO_PATH, wrongPathType } from './errors.js';
import type { JsonValue } from './json-value.js';
import { MAX_DOCUMENT_BYTES, REPLY_TOO_LARGE } from './limits.js';
import {
  type Argv,
  checkReplySize,
  documentForRead,
  failArity,
  firstOf,
  integerArgument,
  matchesIn,
  utf8,
  valuesIn,
} from './lookup.js';
import { parseJson } from './parse-json.js';
import { isLegacy, parsePath } from './parse-path.js';
import { COMPACT, type Printable, printJson } from './print-json.js';
import { inFormat, isResp3, parseReplyFormat, type ReplyFormat, respForm } from './replies.js';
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

export function get(context: CommandContext, argv: Argv): Reply {
  const layout = { ...COMPACT };
  const paths: ByteString[] = [];
  let format: ReplyFormat = 'string';
  for (let at = 2; at < argv.length; at++) {
    const word = toLowerAscii(argv[at]!);
    if (word === 'indent' || word === 'newline' || word === 'space')
      layout[word] = utf8(argv[++at] ?? failArity(context));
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
    return lists.map((values) => values.map((value) => inFormat(value, format, layout)));
  }
  const areLegacy = paths.every(isLegacy);
  const found = (path: ByteString): Printable =>
    areLegacy ? firstOf(matchedValues(document, path)) : valuesIn(document, path);
  if (paths.length === 1) return printJson(found(paths[0]!), layout);
  // Among several paths, Redis leaves out those that do not parse.
  const valid = paths.filter(parses);
  return printJson(new Map(valid.map((path) => [path, found(path)])), layout);
}

export function mget(context: CommandContext, argv: Argv): Reply {
  const path = argv.at(-1)!;
  const lists = argv.slice(1, -1).map((key) =>
    orNull(() => {
      const document = documentForRead(context, key);
      if (document === null) return null;
      const values = matchedValues(document, path);
      return isLegacy(path) ? [firstOf(values)] : values;
    }),
  );
  checkReplySize(lists.flatMap((values) => values ?? []));
  let length = 0;
  return lists.map((values) => {
    const text = values && printJson(isLegacy(path) ? firstOf(values) : values);
    // The size is checked again, because escapes can make the text longer than the values.
    length += text?.length ?? 0;
    return length > MAX_DOCUMENT_BYTES ? fail(REPLY_TOO_LARGE) : text;
  });
}

function typeName(value: Json): string {
  if (value === null) return 'null';
  if (typeof value === 'bigint') return value <= MAX_INTEGER ? 'integer' : 'number';
  return isArray(value) ? 'array' : typeof value;
}

export function type(context: CommandContext, [, key, path = '.']: Argv): Reply {
  const document = documentForRead(context, key!);
  let reply: Reply = null;
  if (document !== null) {
    const names = (): string[] => matchedValues(document, path).map(typeName);
    reply = isLegacy(path) ? (orNull(names)?.[0] ?? null) : names();
  }
  return isResp3(context) ? [reply] : reply;
}

export function resp(context: CommandContext, [, key, path = '.']: Argv): Reply {
  const document = documentForRead(context, key!);
  if (document === null) return null;
  return isLegacy(path)
    ? respForm(firstOf(matchedValues(document, path)))
    : valuesIn(document, path).map(respForm);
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
    if (!isLegacy(path)) return matchedValues(document ?? fail(noKey), path).map(of);
    if (document === null) return null;
    const value = (
      noMatch === undefined ? orNull(() => matchedValues(document, path)) : matchedValues(document, path)
    )?.[0];
    if (value === undefined) return noMatch === undefined ? null : fail(noMatch);
    return of(value) ?? fail(wrongType);
  };
}

export const strlen = measuring({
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
  const wanted = parseJson(utf8(text!), { errorPrefix: 'ERR ' });
  const values = matchedValues(documentForRead(context, key!) ?? fail(NO_PATH), path!);
  const search = (value: Json): number | null => {
    if (!isArray(value)) return null;
    const { length } = value.items;
    const end = stop === 0 ? length : stop < 0 ? length + stop : Math.min(stop, length);
    for (let at = Math.max(start < 0 ? length + start : Math.min(start, length - 1), 0); at < end; at++)
      if (equals(wanted, value.items[at])) return at;
    return -1;
  };
  return isLegacy(path!) ? (search(firstOf(values)) ?? fail(wrongPathType('array'))) : values.map(search);
}

export function debug(context: CommandContext, [, subcommand, key, path = '.']: Argv): Reply {
  const name = toLowerAscii(subcommand!);
  if (name === 'help')
    return ['MEMORY <key> [path] - reports memory usage', 'HELP                - this message'];
  if (name !== 'memory') fail('ERR unknown subcommand - try `JSON.DEBUG HELP`');
  const document = documentForRead(context, key ?? failArity(context));
  if (document === null) return isLegacy(path) ? 0 : [];
  const values = matchedValues(document, path);
  return isLegacy(path) ? sizeOf(firstOf(values)) : values.map(sizeOf);
}
