/** Splits a `command` or `entrypoint` that is one text, as `docker compose config` does. No shell reads it. */
import { show } from '../base/arguments.js';
import { UnsupportedContainer } from './unsupported.js';

const WORD = /\s*(?!\d+>)((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|`[^`]*`|\$\([^()]*\)|[^\s'"\\`;&|<>()])+)/gsy;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

export interface Split {
  readonly words: string[];
  /** An operator of the shell, from which on Compose drops the text. */
  readonly endsAt?: string;
}

/** @throws UnsupportedContainer */
export function splitCommand(text: string, field: string): Split {
  const matches = [...text.matchAll(WORD)];
  const rest = text.slice(matches.reduce((length, [match]) => length + match.length, 0));
  const [next] = rest.replace(/^\s*\d*/, '');
  const words = matches.map(([, word = '']) => unquoted(word));
  if (next === undefined) return { words };
  if (/[;&|<>]/.test(next)) return { words, endsAt: next };
  const problem = /['"`]/.test(next) ? 'an unclosed quote' : `${show(next)} outside of quotes`;
  throw new UnsupportedContainer(`its ${field} has ${problem}`);
}

function unquoted(word: string): string {
  return word.replace(
    /'([^']*)'|"((?:\\.|[^"\\])*)"|\\./gs,
    (all, single?: string, double?: string) =>
      single ?? (double ?? all).replace(/\\(.)/gs, (_, letter: string) => ESCAPES[letter] ?? letter),
  );
}
