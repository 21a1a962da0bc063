/** The cursors of FT.AGGREGATE. They belong to one index on one node, and are neither saved nor replicated. */
import type { CommandContext } from '../../../commands/context.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { OK, type Reply } from '../../../resp/reply.js';
import { ArgumentReader, parseIntegerOption } from '../arguments.js';
import { throwSearchError } from '../errors.js';
import { Indexes } from '../indexing/indexes.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { pageReply, type RowPager } from './pages.js';

/** Redis's default limits for cursors. */
export const MAX_CURSORS = 128;
const MAX_IDLE_MS = 300_000;
const DEFAULT_PAGE_SIZE = 1000;
const MAX_ID = 2 ** 31 - 1;

export interface CursorOptions {
  size: number;
  maxIdleMs: number;
}

/** The database from which a cursor loads keys. It is that of the connection that reads the page. */
export interface CursorDatabase {
  dbIndex: number;
}

interface Cursor extends CursorOptions {
  readonly reader: CursorDatabase;
  readonly pages: RowPager;
  usedAtMs: number;
}

const cursorsByIndex = new WeakMap<SearchIndex, Map<number, Cursor>>();

/** The cursors of an index, by id. Cursors that were idle for too long are deleted first. */
export function cursorsOf(index: SearchIndex, nowMs: number): Map<number, Cursor> {
  const cursors = cursorsByIndex.get(index) ?? new Map<number, Cursor>();
  cursorsByIndex.set(index, cursors);
  for (const [id, { usedAtMs, maxIdleMs }] of cursors) if (nowMs - usedAtMs >= maxIdleMs) cursors.delete(id);
  return cursors;
}

export function takeCursorOptions(args: ArgumentReader): CursorOptions {
  const options = { size: DEFAULT_PAGE_SIZE, maxIdleMs: MAX_IDLE_MS };
  for (;;) {
    if (args.accept('COUNT')) options.size = args.integer('COUNT', 1);
    else if (args.accept('MAXIDLE')) options.maxIdleMs = Math.min(args.integer('MAXIDLE', 1), MAX_IDLE_MS);
    else return options;
  }
}

export function openCursor(
  context: CommandContext,
  index: SearchIndex,
  pages: RowPager,
  reader: CursorDatabase,
  options: CursorOptions,
): Reply {
  const cursors = cursorsOf(index, context.nowMs);
  if (cursors.size >= MAX_CURSORS)
    throwSearchError(`SEARCH_LIMIT_OVER INDEX_CURSOR_LIMIT of ${MAX_CURSORS} has been reached for an index`);
  let id: number;
  do id = 1 + context.node.random.below(MAX_ID);
  while (cursors.has(id));
  return nextPage(context, cursors, id, { ...options, pages, reader, usedAtMs: context.nowMs });
}

/** Reads a page. A full page leaves the cursor open, so the last page can be empty. */
function nextPage(
  { session: { protocol }, nowMs }: CommandContext,
  cursors: Map<number, Cursor>,
  id: number,
  cursor: Cursor,
): Reply {
  cursors.delete(id);
  const page = cursor.pages.next(cursor.size, protocol === 2);
  cursor.usedAtMs = nowMs;
  if (!page.isLast) cursors.set(id, cursor);
  return [pageReply(page, protocol), page.isLast ? 0 : id];
}

/** Finds a cursor's table and id. The named index must exist, but the cursor may belong to another. */
function lookUp(
  { node, nowMs }: CommandContext,
  argv: readonly ByteString[],
): [Map<number, Cursor>, id: number] {
  const indexes = Indexes.of(node);
  const named = indexes.get(argv[2]!);
  const id = (argv[3] === '' ? null : parseIntegerOption(argv[3])) ?? throwSearchError('Bad cursor ID');
  const owner = [named, ...indexes.byName.values()].find((index) => cursorsOf(index, nowMs).has(id));
  return [cursorsOf(owner ?? named, nowMs), id];
}

/** FT.CURSOR READ. Its COUNT also applies to later reads. */
export function readCursor(context: CommandContext, argv: readonly ByteString[]): Reply {
  const [cursors, id] = lookUp(context, argv);
  const args = new ArgumentReader(argv, 4);
  const size = args.accept('COUNT') ? args.integer('COUNT') : 0;
  if (args.remaining > 0) throwSearchError(`SEARCH_ARG_UNRECOGNIZED Unknown argument \`${args.next()}\``);
  const cursor = cursors.get(id) ?? throwSearchError(`Cursor not found, id: ${id}`);
  if (size > 0) cursor.size = size;
  cursor.reader.dbIndex = context.db.index;
  return nextPage(context, cursors, id, cursor);
}

export function deleteCursor(context: CommandContext, argv: readonly ByteString[]): Reply {
  const [cursors, id] = lookUp(context, argv);
  return cursors.delete(id) ? OK : throwSearchError('Cursor does not exist');
}
