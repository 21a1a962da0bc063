/** Finds the commands that a Lua script names in its text. */

import type { ByteString } from '../../../server/resp/byte-string.js';

/** Matches a comment, a string in long brackets or in quotes, a name or an operator. */
const TOKEN =
  /--(?:\[(=*)\[[\s\S]*?(?:\]\1\]|$)|[^\r\n]*)|\[(=*)\[([\s\S]*?)(?:\]\2\]|$)|(["'])((?:\\[\s\S]|(?!\4)[^\\\r\n])*)\4?|\w+|[=~<>]=|\.\.|\S/g;
/** Matches the operators after which a string can be the value of a variable, or the first in a list. */
const BEGINS_VALUE = /^([({=]|and|or|return)$/;

/** A string's content, or the text of any other token. */
interface Token {
  readonly text: ByteString;
  readonly isString: boolean;
}

export interface NamedCommand {
  /** The command's name, and as many of its next two arguments as are plain strings. */
  readonly argv: readonly ByteString[];
  /** False for a string that may reach redis.call() through a variable or a function, or may be only data. */
  readonly isCertain: boolean;
}

export function commandsNamedIn(script: ByteString): NamedCommand[] {
  const tokens = tokensOf(script);
  const codeAt = (at: number): string => (tokens[at]?.isString === false ? tokens[at].text : '');
  const isCall = (at: number): boolean => /^p?call$/.test(codeAt(at)) && codeAt(at - 1) === '.';
  const isDirect = (at: number): boolean =>
    tokens[at]?.isString === true && (isCall(at - 1) || (isCall(at - 2) && /^[(,]$/.test(codeAt(at - 1))));
  const hasIndirectCall = tokens.some((_, at) => isCall(at) && !isDirect(at + 1) && !isDirect(at + 2));

  const named: NamedCommand[] = [];
  const brackets: string[] = [];
  for (const [at, { text, isString }] of tokens.entries()) {
    if (/^[({]$/.test(codeAt(at))) brackets.push(text);
    else if (/^[)}]$/.test(codeAt(at))) brackets.pop();
    if (!isString) continue;
    const isValue = BEGINS_VALUE.test(codeAt(at - 1)) || (codeAt(at - 1) === ',' && brackets.at(-1) === '{');
    if (!isDirect(at) && !(hasIndirectCall && isValue)) continue;
    const argv = [text];
    for (let next = at + 2; argv.length < 3 && codeAt(next - 1) === ',' && tokens[next]?.isString; next += 2)
      argv.push((tokens[next] as Token).text);
    named.push({ argv, isCertain: isDirect(at) });
  }
  return named;
}

function tokensOf(script: ByteString): Token[] {
  return [...script.matchAll(TOKEN)].flatMap(([text, , , long, , quoted]) =>
    text.startsWith('--') ? [] : { text: long ?? quoted ?? text, isString: (long ?? quoted) !== undefined },
  );
}
