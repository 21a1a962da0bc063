/** JSON.DEL, JSON.FORGET and JSON.CLEAR. https://redis.io/docs/latest/commands/json.del/ */
import type { CommandContext } from '../../commands/context.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';
import { BAD_OBJECT_TYPE, throwJsonError } from './errors.js';
import { type Argv, documentForWrite, failArity, matchesIn, reportChange, updateMatches } from './lookup.js';
import { isRoot } from './parse-path.js';
import { isInPackedArray, outermostMatches, type PathMatch } from './select.js';
import { isArray, isNumber, isObject, type Json, JsonContainer } from './tree.js';

/** @returns how many were removed, not counting those inside another removed value. */
function removeMatches(matches: readonly PathMatch[]): number {
  const keysByContainer = new Map<Json, (ByteString | number)[]>();
  for (const { parent, key } of outermostMatches(matches)) {
    if (parent === null) continue;
    if (!keysByContainer.has(parent.value)) keysByContainer.set(parent.value, []);
    keysByContainer.get(parent.value)!.push(key);
  }
  let count = 0;
  for (const [container, keys] of keysByContainer) {
    if (!(container instanceof JsonContainer)) continue;
    const before = container.items.length;
    if (isArray(container)) container.removeAll(removedIndexes(keys as number[]));
    else if (isObject(container)) for (const name of keys.sort()) container.delete(name as ByteString);
    count += before - container.items.length;
  }
  return count;
}

/** Redis removes from the highest index down, so an index that matched twice also removes the next remaining element. */
function removedIndexes(indexes: number[]): Set<number> {
  const removed = new Set<number>();
  let last = -1;
  for (const index of indexes.sort((one, other) => one - other)) {
    last = Math.max(index, last + 1);
    removed.add(last);
  }
  return removed;
}

export function jsonDel(context: CommandContext, [, key, path = '.']: Argv): Reply {
  const document = documentForWrite(context, key!);
  if (document === null) return 0;
  const count = isRoot(path) ? 1 : removeMatches(matchesIn(document, path));
  if (count === 0) return 0;
  const { root } = document;
  if (isRoot(path) || (root instanceof JsonContainer && root.items.length === 0)) context.db.delete(key!);
  reportChange(context, key!, 'json.del');
  return count;
}

export function jsonClear(context: CommandContext, argv: Argv): Reply {
  if (argv.length > 3) failArity(context);
  const results = updateMatches(context, argv[1]!, argv[2] ?? '.', {
    event: 'json.clear',
    accepts: (value) => value instanceof JsonContainer || isNumber(value),
    skips: (value) => (value instanceof JsonContainer ? value.items.length : Number(value)) === 0,
    noMatch: null,
    change(value, match, document) {
      if (isArray(value)) value.remove(0, value.items.length);
      else if (isObject(value)) value.clear();
      else if (isInPackedArray(match)) throwJsonError(BAD_OBJECT_TYPE);
      else document.put(match, 0n);
      return true;
    },
  });
  return results.filter(Boolean).length;
}
