/** An event's text is worded for one node, but a row of the timeline can stand for several. */

const IRREGULAR: Readonly<Record<string, string>> = { has: 'have', is: 'are', tries: 'try' };

/** Turns "sees X as a master" into "see X as a master". A text that begins with no such verb stays as it is. */
export function withPluralVerb(text: string): string {
  return text.replace(/(?<=^|^no longer )[a-z]+s(?= )/, (verb) => IRREGULAR[verb] ?? verb.slice(0, -1));
}
