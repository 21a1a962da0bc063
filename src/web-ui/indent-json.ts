/**
 * Indents compact JSON text. It does not parse the text, because that may be truncated, and JSON.parse() would
 * round large integers and reorder names that are numbers.
 */
export function indentJson(compact: string): string {
  let depth = 0;
  const lineBreak = (): string => `\n${'  '.repeat(depth)}`;
  return compact.replace(/"(?:[^"\\]|\\.)*"?|\[\]|\{\}|[[\]{},:]/g, (token) => {
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') {
      depth--;
      return lineBreak() + token;
    }
    if (token === '[' || token === '{' || token === ',') return token + lineBreak();
    return token === ':' ? ': ' : token;
  });
}
