/** Groups commands by the patterns of their keys, such as `cart:*`. */

const WILDCARD = '*';
/** A longer key is cut. */
const MOST_CHARS = 200;
const MOST_PARTS = 16;
/** With more words than this at one place of the keys, a word is probably data, such as a user's name. */
const FEW_WORDS = 5;

/** The parts of a key, and the separators between them. */
export type KeyPattern = readonly string[];

/** Splits a key at `:`, `{` and `}`. From a word with a digit on, a part is a wildcard, as in `user-*`. */
export function patternOfKey(key: string): KeyPattern {
  const parts = key.slice(0, MOST_CHARS).match(/[:{}]+|[^:{}]+/g) ?? [];
  return parts.slice(0, MOST_PARTS).map((part) => part.replace(/[a-z]*\d.*/is, WILDCARD));
}

/** Finds the pattern that a key fits, at a cost that does not grow with their number. A word goes before a wildcard. */
export class PatternIndex<Value> {
  readonly #byPart = new Map<string, PatternIndex<Value>>();
  #value: Value | undefined;

  add([part, ...rest]: KeyPattern, value: Value): void {
    if (part === undefined) {
      this.#value ??= value;
      return;
    }
    const next = this.#byPart.get(part) ?? new PatternIndex<Value>();
    this.#byPart.set(part, next);
    next.add(rest, value);
  }

  find(key: KeyPattern, at = 0): Value | undefined {
    const part = key[at];
    if (part === undefined) return this.#value;
    const exact = part === WILDCARD ? undefined : this.#byPart.get(part)?.find(key, at + 1);
    return exact ?? this.#byPart.get(WILDCARD)?.find(key, at + 1);
  }
}

export function firstWordOf(pattern: KeyPattern): string {
  return pattern.find((part) => !/^[:{}]/.test(part)) ?? '';
}

interface Recurrence<Item> {
  /** Whether the items go on until the end of the observation. */
  isSteady(items: readonly Item[]): boolean;
  /** Whether there are too many items for a word that was picked by chance. */
  isFrequent(items: readonly Item[]): boolean;
}

/**
 * Finds the steady groups. A word stays in a pattern if it recurs, and the other words at its place share a wildcard.
 * @returns the groups, each before those that have a wildcard in place of one of its words.
 */
export function steadyGroups<Item extends { readonly pattern: KeyPattern }>(
  items: readonly Item[],
  recurrence: Recurrence<Item>,
): { pattern: KeyPattern; items: readonly Item[] }[] {
  const refine = (group: readonly Item[], pattern: KeyPattern): ReturnType<typeof steadyGroups<Item>> => {
    if (!recurrence.isSteady(group)) return [];
    const at = pattern.length;
    if (at === group[0]?.pattern.length) return [{ pattern, items: group }];
    const byWord = groupBy(group, (item) => item.pattern[at] as string);
    const words = [...byWord].filter(
      ([word, same]) =>
        word !== WILDCARD &&
        recurrence.isSteady(same) &&
        (byWord.size <= FEW_WORDS || recurrence.isFrequent(same)),
    );
    const kept = new Set(words.map(([word]) => word));
    const others = group.filter((item) => !kept.has(item.pattern[at] as string));
    return [
      ...words.flatMap(([word, same]) => refine(same, [...pattern, word])),
      ...refine(others, [...pattern, WILDCARD]),
    ];
  };
  return [...groupBy(items, ({ pattern }) => pattern.length).values()].flatMap((group) => refine(group, []));
}

/** Map.groupBy(), which Node.js 20 lacks. */
export function groupBy<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
