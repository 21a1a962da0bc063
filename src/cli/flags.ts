/** Splits command-line arguments into words and flags, guided by the schemas of the flags. */

import { type FieldSchemas, metadataOf, type Schema } from '../api/schema.js';
import { alternativesOf, enumValuesOf } from '../api/schema-walk.js';
import { describeValue, didYouMean } from '../base/arguments.js';
import { ownValue } from '../base/own-values.js';
import { isSecretName, REDACTED } from '../base/secrets.js';
import { CommandLineError } from './command-line-error.js';

export interface PositionalArgument {
  readonly text: string;
  /** The flag whose value comes right before it. */
  readonly after?: string | undefined;
}

export interface ParsedArguments {
  readonly words: readonly PositionalArgument[];
  /** Every value of each flag, by its name in camel case. */
  readonly flags: ReadonlyMap<string, readonly string[]>;
}

/** Reads `--name value`, `--name=value`, and for switches `--name` and `--no-name`. Everything after `--` is a word. */
export function splitFlags(command: string, args: readonly string[], entries: FieldSchemas): ParsedArguments {
  const words: PositionalArgument[] = [];
  const flags = new Map<string, string[]>();
  const rest = [...args];
  let after: string | undefined;
  for (let arg = rest.shift(); arg !== undefined && arg !== '--'; arg = rest.shift()) {
    const [, no, written, inline] = /^--(no-)?([a-z][\w-]*)(?:=(.*))?$/is.exec(arg) ?? [];
    if (written === undefined) {
      words.push({ text: arg, after });
      after = undefined;
      continue;
    }
    const name = camelCase(written);
    const schema = ownValue(entries, name);
    if (schema === undefined || (no !== undefined && (!isSwitch(schema) || inline !== undefined))) {
      const names = Object.keys(entries).map((one) => (one === 'standIns' ? '--no-stand-ins' : flagOf(one)));
      const flag = `--${no ?? ''}${written}`;
      throw new CommandLineError(
        `Unknown option '${flag}'; ${command} has ${names.join(', ')}${didYouMean(flag, names)}`,
      );
    }
    flags.set(name, [
      ...(flags.get(name) ?? []),
      no === undefined ? (inline ?? takeValue(name, schema, rest)) : 'false',
    ]);
    after = inline === undefined ? name : undefined;
  }
  return { words: [...words, ...rest.map((text) => ({ text }))], flags };
}

function takeValue(name: string, schema: Schema, rest: string[]): string {
  const [next = '--'] = rest;
  if (isSwitch(schema)) {
    // In `start --modules 3 1`, the numbers are not its value.
    if (name === 'modules') return /^[a-z[]/i.test(next) ? (rest.shift() as string) : 'true';
    const takesData = alternativesOf(schema).length > 1 && name !== 'strict';
    // Output switches never take a value: in `command 7000 SET key --json true`, true is data.
    const isValue = name !== 'json' && (takesData ? /^(?:true$|\{|\d+$)/ : /^(?:true|false)$/i).test(next);
    return isValue ? (rest.shift() as string) : 'true';
  }
  if (next.startsWith('--'))
    throw new CommandLineError(`${flagOf(name)} needs a value. ${metadataOf(schema).about ?? ''}`.trim());
  return rest.shift() as string;
}

/** Whether the flag can be given without a value. */
export function isSwitch(schema: Schema): boolean {
  return alternativesOf(schema).some(({ type }) => type === 'boolean' || type === 'literal');
}

/** Quotes a stray word, unless the arguments name a secret: a missing quote or `=` leaves a password as such a word. */
export function quoteUnexpectedArgument(word: string, args: readonly string[]): string {
  const names = args.flatMap((arg) => arg.split(/[=\s]/, 2));
  return names.some((name) => isSecretName(name) || /^user$/i.test(name)) ? REDACTED : describeValue(word);
}

export function camelCase(name: string): string {
  return name.replace(/[-_]([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** For values whose type says too little. */
const VALUE_NAMES: Readonly<Record<string, string>> = {
  accept: 'list',
  at: 'address',
  config: 'name=value',
  engine: 'program',
  env: 'name',
  exec: 'command',
  faults: 'list',
  files: 'path',
  header: 'header',
  host: 'host',
  ignore: 'use',
  layout: 'file',
  login: 'request',
  mapAddresses: 'list',
  name: 'name',
  port: 'port',
  report: 'folder',
  sentinelConfig: 'name=value',
  sentinelPort: 'port',
  url: 'request',
};

/** A flag as help texts show it, such as `--masters <n>`. */
export function flagWithValue(name: string, schema: Schema): string {
  // It is on by default.
  if (name === 'formed') return '--no-formed';
  if (name === 'standIns') return '--no-stand-ins';
  return isSwitch(schema) ? flagOf(name) : `${flagOf(name)} <${VALUE_NAMES[name] ?? valueNameOf(schema)}>`;
}

function valueNameOf(schema: Schema): string {
  const forms = alternativesOf(schema);
  const kind = forms.map((form) => metadataOf(form).kind).find((each) => each !== undefined);
  if (kind !== undefined) return kind.replace('signed-', '');
  if (enumValuesOf(schema).length > 0) return 'choice';
  if (forms.some(({ type }) => type === 'number')) return 'n';
  if (forms.some(({ item }) => item !== undefined)) return 'list';
  return forms.some(({ type }) => type === 'string') ? 'text' : 'json';
}

export function flagOf(name: string): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}
