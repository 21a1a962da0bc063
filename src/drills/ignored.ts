/** Decides what the option `ignore` exempts. A name must work as an earlier run has printed it. */

/** An id, such as that of a worker, has at least this many characters. */
const SHORTEST_ID = 6;

export class Ignored {
  readonly names: readonly string[];
  readonly #print: (name: string) => string;
  /** The names of the uses, as they are printed. */
  #known: readonly string[] = [];

  /** @param print what becomes of a name before the user sees it, as when secrets are redacted. */
  constructor(names: readonly string[], print = (name: string): string => name) {
    this.names = names;
    this.#print = print;
  }

  onUses(names: readonly string[]): void {
    this.#known = names;
  }

  has(name: string): boolean {
    if (this.#isNamed(name)) return true;
    // A key may have an id that is new at each start, so a name that fits no use stands for one with another id.
    const stale = this.names.filter(
      (one) => this.#isLike(name, one) && !this.#known.some((known) => this.#isNameOf(known, one)),
    );
    const rivals = this.#known.filter(
      (known) => known !== name && !this.#isNamed(known) && stale.some((one) => this.#isLike(known, one)),
    );
    return stale.length > rivals.length;
  }

  #isNamed(name: string): boolean {
    return this.names.some((one) => this.#isNameOf(name, one));
  }

  #isNameOf(name: string, given: string): boolean {
    return given === name || given === this.#print(name);
  }

  #isLike(name: string, given: string): boolean {
    return differInId(name, given) || differInId(this.#print(name), given);
  }
}

/** Whether two names differ in one word of their keys, and that may be an id. One with a digit ends in a wildcard. */
function differInId(one: string, other: string): boolean {
  const [words, others] = [one, other].map((name) => name.split(/([^\w*-]+)/)) as [string[], string[]];
  const [at = 0, ...further] = words.flatMap((word, index) => (word === others[index] ? [] : index));
  if (words.length !== others.length || further.length > 0) return false;
  const [word, otherWord] = [words[at], others[at]] as [string, string];
  const isInKey = at > (/^(?:script|FCALL)/.test(one) ? 2 : 0);
  const mayBeId = (text: string): boolean => text.endsWith('*') || text.length >= SHORTEST_ID;
  const haveOneLength = word.length === otherWord.length || `${word}${otherWord}`.includes('*');
  return isInKey && mayBeId(word) && mayBeId(otherWord) && haveOneLength;
}
