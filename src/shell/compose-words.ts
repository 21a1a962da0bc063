/** Splits a Compose `command` or `entrypoint` string into words, as Compose does without running a shell. */
import { describeValue } from '../base/arguments.js';
import { UnsupportedContainer } from './unsupported.js';

const WORD = /\s*(?!\d+>)((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|`[^`]*`|\$\([^()]*\)|[^\s'"\\`;&|<>()])+)/gsy;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

export interface SplitCommand {
  readonly words: string[];
  /** The shell operator, such as `;` or `|`, at which Compose discards the rest of the command. */
  readonly endsAt?: string;
}

/**
 * Splits a Compose command into words. It throws UnsupportedContainer for an unclosed quote or other bad
 * syntax.
 */
export function splitCommand(text: string, field: string): SplitCommand {
  const matches = [...text.matchAll(WORD)];
  const rest = text.slice(matches.reduce((length, [match]) => length + match.length, 0));
  const [next] = rest.replace(/^\s*\d*/, '');
  const words = matches.map(([, word = '']) => unquoted(word));
  if (next === undefined) return { words };
  if (/[;&|<>]/.test(next)) return { words, endsAt: next };
  const problem = /['"`]/.test(next) ? 'an unclosed quote' : `${describeValue(next)} outside of quotes`;
  throw new UnsupportedContainer(`its ${field} has ${problem}`);
}

function unquoted(word: string): string {
  return word.replace(
    /'([^']*)'|"((?:\\.|[^"\\])*)"|\\./gs,
    (all, single?: string, double?: string) =>
      single ?? (double ?? all).replace(/\\(.)/gs, (_, letter: string) => ESCAPES[letter] ?? letter),
  );
}
