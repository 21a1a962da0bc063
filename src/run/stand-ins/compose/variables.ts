/** Variables in a Compose file and in its .env files. https://docs.docker.com/reference/compose-file/interpolation/ */
import { describeValue } from '../../../base/arguments.js';
import { UnsupportedContainer } from '../../../shell/unsupported.js';

export type VariableLookup = (name: string) => string | undefined;

/** A comment, or a name with an optional value that is in single quotes, in double quotes or plain. */
const ENTRY =
  /#[^\n]*|(?:export[ \t]+)?([\w.[\]-]+)[ \t]*(?:[=:][^\S\n]*(?:'((?:\\'|[^'])*)'|"((?:\\.|[^"\\])*)"|([^\n]*))|$|[^\n]*())/gms;
const RAW_ENTRY = /^[ \t]*([^\s#=]+)(?:=([^\n]*))?$/gm;
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  v: '\v',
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
 * Reads an env file of Compose. Unlike in Node.js, variables are interpolated, except in single quotes.
 * @param values gets the entries. It has those of the earlier files, which this one may use.
 * @param isRaw whether the values are taken as they are, as with `format: raw`.
 * @throws UnsupportedContainer
 */
export function readEnvFile(
  text: string,
  lookUp: VariableLookup,
  values: Map<string, string>,
  isRaw = false,
): void {
  const known: VariableLookup = (name) => lookUp(name) ?? values.get(name);
  const expanded = (value: string | undefined) => value && interpolate(value, known, () => undefined);
  const lines = text.replaceAll('\r\n', '\n');
  for (const [, name, literal, double, plain, invalid] of lines.matchAll(isRaw ? RAW_ENTRY : ENTRY)) {
    if (name === undefined || invalid !== undefined) continue;
    const value =
      (isRaw ? literal : literal?.replaceAll("\\'", "'")) ??
      expanded(double?.replace(/\\(0[0-7]{3}|.)/gs, unescaped) ?? plain?.replace(/ #.*/s, '').trim()) ??
      lookUp(name);
    if (value !== undefined) values.set(name, value);
  }
}

function unescaped(written: string, code: string): string {
  return code.length > 1 ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? written);
}
