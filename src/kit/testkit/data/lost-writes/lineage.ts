/** Which writes a dataset contains, wherever it came from: a replication stream, an RDB file or an AOF. */

/**
 * An id for the series of writes that one node executed between two loads of its data. A copy of that data,
 * such as a replica or an RDB file, always has the series from its beginning up to some write.
 */
export type Line = object;

/**
 * The position of a write among those of its dataset. The replication offset alone is not enough: it does not
 * grow while there is no replica.
 */
export interface Position {
  /** The write's offset in the replication stream. */
  readonly offset: number;
  /** The write's sequence number, counted across all nodes. */
  readonly sequence: number;
}

export interface Place extends Position {
  readonly line: Line;
}

/** A set of writes, stored like a version vector: the last included position of each series of writes. */
export type Lineage = ReadonlyMap<Line, Position>;

export const NO_WRITES: Lineage = new Map();

export function contains(lineage: Lineage, write: Place): boolean {
  const last = lineage.get(write.line);
  return last !== undefined && !isAfter(write, last);
}

/** Whether `one` has a write that `other` lacks. */
export function exceeds(one: Lineage, other: Lineage): boolean {
  return [...one].some(([line, last]) => last.sequence > 0 && !contains(other, { ...last, line }));
}

export function union(...lineages: readonly Lineage[]): Lineage {
  const all = new Map<Line, Position>();
  for (const lineage of lineages) {
    for (const [line, last] of lineage) {
      const known = all.get(line);
      if (known === undefined || isAfter(last, known)) all.set(line, last);
    }
  }
  return all;
}

/** Cuts a set of writes off at a replication offset. The result is what a replica at that offset has. */
export function upTo(lineage: Lineage, offset: number): Lineage {
  return new Map(
    [...lineage].map(([line, last]) => [line, last.offset > offset ? { ...last, offset } : last]),
  );
}

function isAfter(one: Position, other: Position): boolean {
  return one.offset === other.offset ? one.sequence > other.sequence : one.offset > other.offset;
}
