/** Compares two values of one key as a client would read them, whatever their encodings. */

import {
  isStringValue,
  type StoredValue,
  typeOfValue,
} from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import { createDumpPayload } from '../../../../server/rdb/dump-payload.js';
import { releaseOf } from '../../../../server/releases/releases.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { LONGEST_STRING } from '../../../../server/resp/longest-string.js';

/** The fields, members or list elements that differ; `'whole'` if the difference cannot be pinned on some. */
export type ValueDifference = ReadonlySet<ByteString> | 'whole';

/** The value of a key, with the node that has it. */
export interface ValueOnNode {
  readonly value: StoredValue | undefined;
  readonly node: Node;
}

/** Matches the cached cardinality in the header of a HyperLogLog, which PFCOUNT rewrites. */
const CACHED_COUNT = /^(HYLL.{4}).{8}/s;

/** Returns how two values of a key differ, or null if they are equal. */
export function valueDifferenceOf(one: ValueOnNode, other: ValueOnNode): ValueDifference | null {
  const [these, those] = [membersOf(one), membersOf(other)];
  const types = new Set(
    [one.value, other.value].flatMap((value) => (value === undefined ? [] : typeOfValue(value))),
  );
  if (types.size > 1) return 'whole';
  if (these === null || those === null) return haveSameContent(one, other) ? null : 'whole';
  const members = new Set<ByteString>();
  for (const [member, state] of these) if (those.get(member) !== state) members.add(member);
  for (const member of those.keys()) if (!these.has(member)) members.add(member);
  if (members.size > 0) return members;
  return haveSameOrder(one.value, other.value) ? null : 'whole';
}

/** Each member with its value and TTL, its score, or how often it occurs. Null for types without members. */
function membersOf({ value, node }: ValueOnNode): ReadonlyMap<ByteString, string | number> | null {
  const members = new Map<ByteString, string | number>();
  if (value === undefined) return members;
  if (typeof value === 'string') return null;
  if (value.type === 'hash') {
    for (const [field, text] of value.entries())
      if (!value.isExpired(field, node.nowMs())) members.set(field, `${value.expiryOf(field)} ${text}`);
  } else if (value.type === 'set') for (const member of value.members()) members.set(member, 1);
  else if (value.type === 'zset') for (const { member, score } of value.entries()) members.set(member, score);
  else if (value.type === 'list') {
    for (const element of value.slice(0, value.size))
      members.set(element, Number(members.get(element) ?? 0) + 1);
  } else return null;
  return members;
}

/** Whether two lists with the same elements have them in the same order. It is true for other types. */
function haveSameOrder(one: StoredValue | undefined, other: StoredValue | undefined): boolean {
  if (typeof one !== 'object' || typeof other !== 'object' || one.type !== 'list' || other.type !== 'list')
    return true;
  const elements = other.slice(0, other.size);
  return one.slice(0, one.size).every((element, index) => element === elements[index]);
}

function haveSameContent(one: ValueOnNode, other: ValueOnNode): boolean {
  const [first, second] = [contentOf(one), contentOf(other)];
  return typeof first === 'object' && typeof second === 'object'
    ? Buffer.compare(first, second) === 0
    : first === second;
}

function contentOf({ value, node }: ValueOnNode): ByteString | Uint8Array | undefined {
  if (value === undefined) return undefined;
  if (isStringValue(value) && value.length <= LONGEST_STRING)
    return value.toString().replace(CACHED_COUNT, '$1');
  return createDumpPayload(value, releaseOf(node.version).rdbVersion, false);
}
