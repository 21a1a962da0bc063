/** Variables in a Compose file and in its .env files. https://docs.docker.com/reference/compose-file/interpolation/ */
import { describeValue } from '../../../base/arguments.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';

export type VariableLookup = (name: string) => string | undefined;

const ENTRY =
  /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*(?:'((?:\\'|[^'])*)'|"((?:\\.|[^"\\])*)"|([^\n]*))/gms;
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '"': '"',
  '\\': '\\',
  $: '$$',
};

/**
 * Substitutes `$NAME` and `${NAME}` expressions as Compose does.
 * @param onUnset is called for a variable without a value or default, which becomes an empty string.
 * @throws UnsupportedContainer
 */
export function interpolate(text: string, lookUp: VariableLookup, onUnset: (name: string) => void): string {
  let [result, at] = ['', 0];
  for (let next = text.indexOf('$'); next >= 0; next = text.indexOf('$', at)) {
    const isBraced = text[next + 1] === '{';
    const plain = /^(?:\$|[A-Za-z_]\w*)?/.exec(text.slice(next + 1))?.[0] ?? '';
    const end = isBraced ? closingBrace(text, next + 1) + 1 : next + 1 + plain.length;
    const inner = isBraced ? text.slice(next + 2, end - 1) : plain;
    const isLiteral = !isBraced && (plain === '$' || plain === '');
    result += text.slice(at, next) + (isLiteral ? '$' : replacementOf(inner, lookUp, onUnset));
    at = end;
  }
  return result + text.slice(at);
}

function closingBrace(text: string, start: number): number {
  for (let [at, depth] = [start, 0]; at < text.length; at++) {
    depth += text[at] === '{' ? 1 : text[at] === '}' ? -1 : 0;
    if (depth === 0) return at;
  }
  throw new UnsupportedContainer('one of its variables has no closing brace');
}

function replacementOf(expression: string, lookUp: VariableLookup, onUnset: (name: string) => void): string {
  const [, name, colon, operator, other = ''] =
    /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(expression) ?? [];
  if (name === undefined)
    throw new UnsupportedContainer(`Compose has no such variable as ${describeValue(`\${${expression}}`)}`);
  const value = lookUp(name);
  const isSet = value !== undefined && (colon !== ':' || value !== '');
  if (operator === (isSet ? '+' : '-')) return interpolate(other, lookUp, onUnset);
  if (operator === '?' && !isSet) throw new UnsupportedContainer(`it needs a value for the variable ${name}`);
  if (operator === undefined && !isSet) onUnset(name);
  return operator === '+' ? '' : (value ?? '');
}

/**
 * Parses a .env file of Compose. Unlike in Node.js, variables are interpolated, except in single quotes.
 * @throws UnsupportedContainer
 */
export function parseEnvFile(text: string, lookUp: VariableLookup): Map<string, string> {
  const values = new Map<string, string>();
  for (const [, name = '', single, double, plain = ''] of text.replaceAll('\r\n', '\n').matchAll(ENTRY)) {
    const given =
      double?.replace(/\\(.)/gs, (all, letter: string) => ESCAPES[letter] ?? all) ??
      plain.replace(/[ \t]+#.*/s, '').trim();
    const known: VariableLookup = (other) => lookUp(other) ?? values.get(other);
    values.set(name, single?.replaceAll("\\'", "'") ?? interpolate(given, known, () => undefined));
  }
  return values;
}
