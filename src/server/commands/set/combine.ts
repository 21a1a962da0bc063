/** Computes the intersection, union and difference of sets. https://redis.io/docs/latest/commands/sinter/ */
import { type SetLimits, SetValue } from '../../keyspace/values/set-value.js';
import { allOf, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply, SetReply } from '../../resp/reply.js';
import type { CommandContext } from '../context.js';
import { inHashTableOrder, membersOf } from '../hash-table-order.js';
import { setForRead, setLimits } from './set-lookup.js';

/** The input sets; null stands for a missing key. */
type Operands = readonly (SetValue | null)[];

/** The members of an operand, in the order in which they enter the result. */
type Walk = (set: SetValue) => Iterable<ByteString>;

type Combine = (sets: Operands, limits: SetLimits, walk: Walk) => SetValue;

/** Whether SUNION and SDIFF collect their reply in a hash table, unless all operands are intsets. */
const combinesInHashTable = allOf(since({ redis: '8.0.0', valkey: '8.0' }), until({ valkey: '8.1' }));

/** The sets in the order of the keys, or the error for a key of another type. */
export function operandSetsOf(
  context: CommandContext,
  keys: readonly ByteString[],
): (SetValue | null)[] | ErrorReply {
  const sets: (SetValue | null)[] = [];
  for (const key of keys) {
    const set = setForRead(context, key);
    if (set instanceof ErrorReply) return set;
    sets.push(set);
  }
  return sets;
}

export function replyWithSetOperation(
  context: CommandContext,
  keys: readonly ByteString[],
  combine: Combine,
): Reply {
  const sets = operandSetsOf(context, keys);
  if (sets instanceof ErrorReply) return sets;
  const result = combine(sets, setLimits(context), (set) => membersOf(context, set));
  const isHashTable =
    combine !== setIntersection &&
    combinesInHashTable(context.node.version) &&
    sets.some((set) => set !== null && set.encoding !== 'intset');
  return new SetReply(isHashTable ? inHashTableOrder(context, result.toArray()) : membersOf(context, result));
}

/** Stores the result; an empty one deletes the target. @param event the keyspace event. */
export function storeSetOperation(
  context: CommandContext,
  argv: readonly ByteString[],
  combine: Combine,
  event: string,
): Reply {
  const { db } = context;
  const target = argv[1]!;
  const sets = operandSetsOf(context, argv.slice(2));
  if (sets instanceof ErrorReply) return sets;
  const result = combine(sets, setLimits(context), (set) => membersOf(context, set));
  if (result.size > 0) {
    db.set(target, result);
    db.signalModified(target);
    context.notify('s', event, target);
    return result.size;
  }
  if (db.delete(target)) {
    db.signalModified(target);
    context.notify('g', 'del', target);
  }
  return 0;
}

/** Visits each common member, in the order of the smallest set, until `visit` returns false. */
export function forEachCommonMember(
  sets: Operands,
  visit: (member: ByteString) => boolean,
  walk: Walk = (set) => set.members(),
): void {
  if (sets.includes(null)) return;
  const [smallest, ...others] = (sets as SetValue[]).toSorted((a, b) => a.size - b.size);
  for (const member of walk(smallest!)) {
    if (others.every((set) => set.has(member)) && !visit(member)) return;
  }
}

/** Since 7.2, the initial encoding depends on the smallest set, and an all-integer result becomes an intset if it fits. */
export function setIntersection(sets: Operands, limits: SetLimits, walk: Walk): SetValue {
  const smallest = (sets as SetValue[]).reduce(
    (least, set) => (set?.size < least?.size ? set : least),
    sets[0]!,
  );
  const startsAsIntset = !limits.hasListpacks || smallest?.encoding === 'intset';
  const result = SetValue.withEncoding(startsAsIntset ? 'intset' : 'listpack');
  let onlyIntegers = true;
  forEachCommonMember(
    sets,
    (member) => {
      onlyIntegers &&= parseInteger(member) !== null;
      result.add(member, limits);
      return true;
    },
    walk,
  );
  if (onlyIntegers && limits.hasListpacks && result.size > 0) result.tryIntset(limits);
  return result;
}

export function setUnion(sets: Operands, limits: SetLimits, walk: Walk): SetValue {
  const result = SetValue.withEncoding('intset');
  for (const set of sets) {
    for (const member of set === null ? [] : walk(set)) result.add(member, limits);
  }
  return result;
}

/** The members of the first set that no other has. Like Redis, picks the cheaper of two algorithms. */
export function setDifference(sets: Operands, limits: SetLimits, walk: Walk): SetValue {
  const result = SetValue.withEncoding('intset');
  const [first, ...others] = sets;
  if (first === null || first === undefined || others.includes(first)) return result;
  const present = others.filter((set) => set !== null);
  const askingWork = (first.size * (present.length + 1)) / 2;
  const removingWork = present.reduce((work, set) => work + set.size, first.size);
  if (Math.floor(askingWork) <= removingWork) {
    const bySize = present.toSorted((a, b) => b.size - a.size);
    for (const member of walk(first)) {
      if (!bySize.some((set) => set.has(member))) result.add(member, limits);
    }
    return result;
  }
  for (const member of walk(first)) result.add(member, limits);
  for (const set of present) {
    for (const member of set.members()) result.delete(member);
    if (result.size === 0) break;
  }
  return result;
}
