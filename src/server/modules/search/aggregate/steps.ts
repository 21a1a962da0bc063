/** Reads the steps of FT.AGGREGATE. https://redis.io/docs/latest/commands/ft.aggregate/ */
import { type ByteString, toLowerAscii, toUpperAscii } from '../../../resp/byte-string.js';
import {
  ArgumentReader,
  badValue,
  OUT_OF_BOUNDS,
  parseIntegerOption,
  WRONG_ARGUMENT_TYPE,
} from '../arguments.js';
import { badArguments, MAX_STEPS, overLimit } from '../errors.js';
import { type LimitClause, parseLimitClause } from '../query/request.js';

export interface SortKey {
  readonly name: ByteString;
  isDescending: boolean;
}

export interface ReduceClause {
  readonly reducer: ByteString;
  readonly args: readonly ByteString[];
  readonly name: ByteString;
}

export type AggregateStep =
  | {
      readonly kind: 'load';
      readonly fields: readonly { readonly path: ByteString; readonly name: ByteString }[];
    }
  /** `LOAD *`. With `isOnlyForReply`, the loaded fields are meant for the reply, not for later steps. */
  | { readonly kind: 'load-all'; readonly isOnlyForReply?: boolean }
  /** Properties that the command itself puts into the rows, such as the scores of FT.HYBRID. */
  | { readonly kind: 'declare'; readonly names: readonly ByteString[] }
  | { readonly kind: 'apply'; readonly text: ByteString; readonly name: ByteString }
  | { readonly kind: 'filter'; readonly text: ByteString }
  | {
      readonly kind: 'group';
      readonly names: readonly ByteString[];
      readonly reductions: readonly ReduceClause[];
    }
  | { readonly kind: 'arrange'; keys: readonly SortKey[] | null; page: LimitClause | null };

const MAX_SORT_KEYS = 8;
const MAX_GROUP_KEYS = 65_535;
export const MAX_RESULTS = 2 ** 31;

export const withoutAtSign = (name: ByteString): ByteString => name.replace(/^@/, '');

/** Parses one step into `steps`. @returns false if the next argument does not begin a step. */
export function parseAggregateStep(
  args: ArgumentReader,
  steps: AggregateStep[],
  maxPage: LimitClause,
): boolean {
  if (args.accept('LOAD')) steps.push(takeLoad(args));
  else if (args.accept('GROUPBY')) steps.push(takeGroup(args));
  else if (args.accept('FILTER')) steps.push({ kind: 'filter', text: args.text('APPLY/FILTER') });
  else if (args.accept('APPLY')) {
    const text = args.text('APPLY/FILTER');
    const name = args.accept('AS') ? (args.next() ?? badArguments('AS needs argument')) : text;
    steps.push({ kind: 'apply', text, name });
  } else if (args.accept('LIMIT')) {
    arrangementOf(steps).page = parseLimitClause(args, maxPage);
  } else if (args.accept('SORTBY')) {
    const step = arrangementOf(steps);
    if (step.keys !== null)
      badArguments('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
    step.keys = sortKeysIn(args.list('SORTBY'));
    if (args.accept('MAX')) {
      const count = parseIntegerOption(args.next()) ?? -1;
      if (count < 0) badValue('MAX', WRONG_ARGUMENT_TYPE);
      if (count > 0) step.page = { offset: 0, count };
    }
  } else return false;
  if (steps.length > MAX_STEPS) overLimit('The number of steps', MAX_STEPS);
  return true;
}

/**
 * SORTBY and LIMIT share one step, at the position of whichever comes first, unless a GROUPBY is between
 * them.
 */
function arrangementOf(steps: AggregateStep[]): AggregateStep & { kind: 'arrange' } {
  const last = steps.findLast(({ kind }) => kind === 'arrange' || kind === 'group');
  if (last?.kind === 'arrange') return last;
  steps.push({ kind: 'arrange', keys: null, page: null });
  return arrangementOf(steps);
}

function sortKeysIn(list: readonly ByteString[]): SortKey[] {
  const keys: SortKey[] = [];
  for (const item of list) {
    const [word, last] = [toUpperAscii(item), keys.at(-1)];
    if (item.startsWith('@')) keys.push({ name: item.slice(1), isDescending: false });
    else if (word !== 'ASC' && word !== 'DESC')
      badArguments(`MISSING ASC or DESC after sort field (${item})`);
    else if (last !== undefined) last.isDescending = word === 'DESC';
  }
  if (keys.length > MAX_SORT_KEYS) badArguments(`Cannot sort by more than ${MAX_SORT_KEYS} fields`);
  return keys;
}

function takeLoad(args: ArgumentReader): AggregateStep {
  if (args.accept('*')) return { kind: 'load-all' };
  if (args.remaining > 0 && parseIntegerOption(args.word) === null)
    badValue('LOAD', 'Expected number of fields or `*`');
  const list = new ArgumentReader(args.list('LOAD'));
  const fields: { path: ByteString; name: ByteString }[] = [];
  while (list.remaining > 0) {
    const path = withoutAtSign(list.next()!);
    const hasAlias = list.accept('AS');
    if (hasAlias && list.word === 'AS') badArguments('Alias for LOAD cannot be `AS`');
    const name = hasAlias
      ? (list.next() ?? badArguments('LOAD path AS name - must be accompanied with NAME'))
      : path;
    fields.push({ path, name });
  }
  return { kind: 'load', fields };
}

function takeGroup(args: ArgumentReader): AggregateStep {
  const names: ByteString[] = [];
  for (let left = args.integer('GROUPBY'); left > 0; left--) {
    const name = args.text('GROUPBY');
    if (!name.startsWith('@'))
      badValue('GROUPBY', `Unknown property \`${name}\`. Did you mean \`@${name}\`?`);
    names.push(name.slice(1));
  }
  if (names.length > MAX_GROUP_KEYS) badValue('GROUPBY', OUT_OF_BOUNDS);
  const reductions: ReduceClause[] = [];
  while (args.accept('REDUCE')) {
    const reducer = args.text('REDUCE');
    const list = args.list(reducer);
    const name = args.accept('AS')
      ? args.text('AS')
      : toLowerAscii(`__generated_alias${reducer}${list.map(withoutAtSign)}`);
    reductions.push({ reducer, args: list, name });
  }
  return { kind: 'group', names, reductions };
}
