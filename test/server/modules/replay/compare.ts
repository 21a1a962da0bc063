/** Compares a reply with a recorded one, within the tolerance that the recording gives it. */
import type { Reply, Step, Tolerance } from './recording.js';

type List = readonly Reply[];

const show = (value: unknown): string => JSON.stringify(value);
const sorted = (list: List): Reply[] => list.toSorted((a, b) => (show(a) < show(b) ? -1 : 1));

export function matchesRecording(step: Step, got: Reply, events: List): boolean {
  if (show(step.events ?? []) !== show(events)) return false;
  const want = step.anyTotal ? withAnyTotal(step.reply) : step.reply;
  if (!/^ft\.search$/i.test(String(step.cmd[0])) && step.loose !== 'rows') return matches(want, got, step);
  return matches(arrange(want, step), arrange(got, step), step.tol ? { loose: 'close', tol: step.tol } : {});
}

function matches(want: Reply, got: Reply, tolerance: Tolerance = {}): boolean {
  if (want === got || want === '?') return true;
  if (typeof want !== 'string' && typeof got !== 'string') return listsMatch(want, got, tolerance);
  if (typeof want !== 'string' || typeof got !== 'string') return false;
  const { loose, tol = 0 } = tolerance;
  const wanted = loose === 'near' ? Number.parseFloat(want.slice(1)) : Number(want.slice(1) || Number.NaN);
  const distance = want[0] === got[0] ? Math.abs(wanted - Number(got.slice(1) || Number.NaN)) : Number.NaN;
  if (loose === 'near') return distance <= tol;
  if (loose === 'close') return want[0] !== ':' && distance <= tol * Math.max(1, Math.abs(wanted));
  if (loose === 'members') return members(want) === members(got);
  return (loose === 'shape' || loose === 'kind') && kindOf(want) === kindOf(got);
}

function listsMatch(want: List, got: List, { loose, at, tol }: Tolerance): boolean {
  if (want[0] !== got[0]) return false;
  if (loose === 'kind') return true;
  if (loose === 'subset') return want.every((element) => got.some((other) => matches(element, other)));
  if (want.length !== got.length) return false;
  if (loose === 'unordered') return show(sorted(want)) === show(sorted(got));
  if (loose === 'maps' && want[0] === '%')
    return pairsOf(want).every(([name, value]) =>
      pairsOf(got).some(([other, its]) => name === other && matches(value, its, { loose })),
    );
  return want.every((element, index) =>
    matches(element, got[index]!, !at || at.includes(index) ? { loose, tol } : {}),
  );
}

function pairsOf(list: List): [Reply, Reply][] {
  return list.flatMap((name, index): [Reply, Reply][] => (index % 2 === 1 ? [[name, list[index + 1]!]] : []));
}

/** An error's first word, or the RESP type. Bulk strings and their nulls are one kind. */
function kindOf(reply: string): string | undefined {
  if (reply.startsWith('-')) return reply.split(' ')[0];
  return /^([$^]|_\$?$)/.test(reply) ? '$' : reply[0];
}

/** The text of a JSON object with its outermost members sorted. */
function members(text: string): string {
  const found = [''];
  let depth = 0;
  for (const [token] of text.slice(2, -1).matchAll(/"(?:[^"\\]|\\.)*"|./gs)) {
    depth += Number('[{'.includes(token)) - Number(']}'.includes(token));
    if (token === ',' && depth === 0) found.push('');
    else found[found.length - 1] += token;
  }
  return show([text.length, text.slice(0, 2), text.at(-1), found.map((member) => member.trimEnd()).sort()]);
}

function withAnyTotal(reply: Reply): Reply {
  if (typeof reply === 'string') return reply;
  const at = reply[0] === '*' ? 1 : reply.indexOf('+total_results') + 1;
  return reply.map((value, index) => (index === at ? '?' : value));
}

/** A reply of FT.SEARCH or FT.AGGREGATE, with everything sorted that may come in any order. */
function arrange(reply: Reply, { loose, stride = 1 }: Step): Reply {
  if (typeof reply === 'string') return reply;
  const each = loose === 'rows' ? withSortedLists : withSortedFields;
  const order = (list: List): List => (loose === 'rows' || loose === 'hits' ? sorted(list) : list);
  if (reply[0] === '%')
    return reply.map((value, index) =>
      reply[index - 1] === '+results' && typeof value !== 'string'
        ? [value[0]!, ...order(value.slice(1).map(each))]
        : value,
    );
  const results: Reply[] = [];
  for (let index = 2; index < reply.length; index += stride)
    results.push(['*', ...reply.slice(index, index + stride).map(each)]);
  return [...reply.slice(0, 2), ...order(results)];
}

/** TOLIST has no order. */
function withSortedLists(row: Reply): Reply {
  if (typeof row === 'string') return row;
  return row.map((cell) => {
    if (typeof cell === 'string') return cell;
    return cell[0] === '%' ? withSortedLists(cell) : [cell[0]!, ...sorted(cell.slice(1))];
  });
}

/** The order of a hit's fields depends on the hits before it. */
function withSortedFields(hit: Reply): Reply {
  if (typeof hit === 'string') return hit;
  if (hit[1] === '+id') return hit.map(withSortedFields);
  return [hit[0]!, ...sorted(pairsOf(hit).map((pair) => ['*', ...pair]))];
}
