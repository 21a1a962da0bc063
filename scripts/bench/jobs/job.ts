/** What a job on large values consists of, and the values that several jobs start from. */

export type Words = readonly (string | number)[];
/** The commands for values of `size` elements. */
export type Commands = (size: number) => readonly Words[];

export interface Job {
  /** Creates the values. It is not timed. */
  readonly given?: Commands;
  /** Each of these commands is sent beforehand on a connection of its own, which stays open during the job. */
  readonly waiting?: Commands;
  readonly run: Commands;
}

export type Jobs = Readonly<Record<string, Job>>;

export function repeat<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** `count` rounds of a few commands. */
export function rounds(count: number, make: (index: number) => readonly Words[]): Words[] {
  return repeat(count, make).flat();
}

/** A number below `limit` that looks random, and is the same in every run. */
export function scatter(index: number, limit: number): number {
  return (Math.imul(index + 1, 0x9e3779b1) >>> 0) % limit;
}

export function all(...parts: readonly Commands[]): Commands {
  return (size) => parts.flatMap((part) => part(size));
}

/** A command with `size` items behind its first words. */
export function withItems(start: Words, item: (index: number, size: number) => Words): Commands {
  return (size) => [[...start, ...repeat(size, (index) => item(index, size)).flat()]];
}
