/** Commands that change arrays. https://redis.io/docs/latest/commands/json.arrappend/ */
import type { CommandContext } from '../../commands/context.js';
import { toLowerAscii } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';
import { NO_ARRAY, throwJsonError } from './errors.js';
import {
  type Argv,
  failArity,
  integerArgument,
  requireUtf8,
  resultsForPathSyntax,
  updateMatches,
} from './lookup.js';
import { parseJsonDocument } from './parse-json.js';
import { isLegacyPath } from './parse-path.js';
import { parseReplyFormat, replyInFormat } from './replies.js';
import { clone, isArray } from './tree.js';

const ON_ARRAYS = { accepts: isArray, noMatch: NO_ARRAY };

/** @param index where to insert; null to append. */
function insert(
  context: CommandContext,
  [, key, path]: Argv,
  event: string,
  index: number | null,
  texts: Argv,
): Reply {
  const values = texts.map((text) => parseJsonDocument(requireUtf8(text)));
  const lengths = updateMatches(context, key!, path!, {
    ...ON_ARRAYS,
    event,
    movesElements: index !== null,
    prepare: (document, accepted) => document.checkRoom(accepted, values, 1),
    change(array) {
      const { length } = array.items;
      const at = index === null ? length : index < 0 ? length + index : index;
      if (at < 0 || at > length) throwJsonError('ERR index out of bounds');
      array.insert(at, values.map(clone));
      return array.items.length;
    },
  });
  return resultsForPathSyntax(path!, lengths);
}

export function arrappend(context: CommandContext, argv: Argv): Reply {
  if (argv.length < 4) failArity(context);
  return insert(context, argv, 'json.arrappend', null, argv.slice(3));
}

export function arrinsert(context: CommandContext, argv: Argv): Reply {
  return insert(context, argv, 'json.arrinsert', integerArgument(argv[3]!), argv.slice(4));
}

export function arrpop(context: CommandContext, [, key, ...rest]: Argv): Reply {
  const hasFormat = rest.length > 1 && toLowerAscii(rest[0]!) === 'format';
  const format = hasFormat ? parseReplyFormat(context, rest[1]!, 'string') : 'strings';
  const [path = '.', indexText = ''] = rest.slice(hasFormat ? 2 : 0);
  if (format !== 'strings' && isLegacyPath(path))
    throwJsonError('Legacy paths are supported only with FORMAT STRINGS');
  // If the index is not an integer, Redis uses the default of -1.
  const index = /^[+-]?\d+$/.test(indexText) ? Number(indexText) : -1;
  const popped = updateMatches(context, key!, path, {
    ...ON_ARRAYS,
    event: 'json.arrpop',
    movesElements: true,
    change(array) {
      const { length } = array.items;
      if (length === 0) return undefined;
      const at = index < 0 ? Math.max(length + index, 0) : Math.min(index, length - 1);
      const reply = replyInFormat(array.items[at]!, format);
      array.remove(at, 1);
      return reply;
    },
  });
  return resultsForPathSyntax(path, popped);
}

export function arrtrim(context: CommandContext, [, key, path, from, to]: Argv): Reply {
  const start = integerArgument(from!);
  const stop = integerArgument(to!);
  const lengths = updateMatches(context, key!, path!, {
    ...ON_ARRAYS,
    event: 'json.arrtrim',
    movesElements: true,
    change(array) {
      const { length } = array.items;
      const fromStart = (index: number): number => (index < 0 ? Math.max(length + index, 0) : index);
      array.remove(fromStart(stop) + 1, length);
      array.remove(0, fromStart(start));
      return array.items.length;
    },
  });
  return resultsForPathSyntax(path!, lengths);
}
