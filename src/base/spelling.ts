/** Finds the word that a misspelt one stands for. */

/** Names that differ in more than a third of their letters mean something else. */
const LETTERS_A_SLIP = 3;

/** The word that was probably meant: one that differs by a slip of the finger, or in capitals alone. */
export function closestSpelling(word: string, words: Iterable<string>): string | null {
  const wanted = word.toLowerCase();
  let best: string | null = null;
  let fewest = Number.POSITIVE_INFINITY;
  for (const candidate of words) {
    if (wanted.length > 2 * candidate.length + 1) continue;
    const slips = slipsBetween(wanted, candidate.toLowerCase());
    const most = Math.max(1, Math.floor(Math.max(wanted.length, candidate.length) / LETTERS_A_SLIP));
    if (slips <= most && slips < fewest) {
      best = candidate;
      fewest = slips;
    }
  }
  return best;
}

/** Letters to add, to leave out, to change, or to swap with their neighbour, until one word is the other. */
function slipsBetween(one: string, other: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: other.length + 1 }, (_, index) => index);
  for (let row = 1; row <= one.length; row++) {
    const current = [row];
    for (let column = 1; column <= other.length; column++) {
      const isSame = one[row - 1] === other[column - 1];
      let slips = Math.min(
        (last[column] as number) + 1,
        (current[column - 1] as number) + 1,
        (last[column - 1] as number) + (isSame ? 0 : 1),
      );
      if (row > 1 && column > 1 && one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1])
        slips = Math.min(slips, (beforeLast[column - 2] as number) + 1);
      current.push(slips);
    }
    beforeLast = last;
    last = current;
  }
  return last[other.length] as number;
}
