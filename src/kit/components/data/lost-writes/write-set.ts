/** Which writes a dataset contains, wherever it came from: a replication stream, an RDB file or an AOF. */

/**
 * An id for the series of writes that one node executed between two loads of its data. A copy of that data,
 * such as a replica or an RDB file, always has the series from its beginning up to some write.
 */
export type WriteSeries = object;

/**
 * The position of a write among those of its dataset. The replication offset alone is not enough: it does not
 * grow while there is no replica.
 */
export interface WritePosition {
  /** The write's offset in the replication stream. */
  readonly offset: number;
  /** The write's sequence number, counted across all nodes. */
  readonly sequence: number;
}

export interface WriteId extends WritePosition {
  readonly line: WriteSeries;
}

/** A set of writes, stored like a version vector: the last included position of each series of writes. */
export type WriteSet = ReadonlyMap<WriteSeries, WritePosition>;

export const NO_WRITES: WriteSet = new Map();

export function containsWrite(writeSet: WriteSet, write: WriteId): boolean {
  const last = writeSet.get(write.line);
  return last !== undefined && !isAfter(write, last);
}

/** Whether `one` has a write that `other` lacks. */
export function hasExtraWrites(one: WriteSet, other: WriteSet): boolean {
  return [...one].some(([line, last]) => last.sequence > 0 && !containsWrite(other, { ...last, line }));
}

export function unionOfWrites(...lineages: readonly WriteSet[]): WriteSet {
  const all = new Map<WriteSeries, WritePosition>();
  for (const writeSet of lineages) {
    for (const [line, last] of writeSet) {
      const known = all.get(line);
      if (known === undefined || isAfter(last, known)) all.set(line, last);
    }
  }
  return all;
}

/** Cuts a set of writes off at a replication offset. The result is what a replica at that offset has. */
export function writesUpToOffset(writeSet: WriteSet, offset: number): WriteSet {
  return new Map(
    [...writeSet].map(([line, last]) => [line, last.offset > offset ? { ...last, offset } : last]),
  );
}

function isAfter(one: WritePosition, other: WritePosition): boolean {
  return one.offset === other.offset ? one.sequence > other.sequence : one.offset > other.offset;
}
