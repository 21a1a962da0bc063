/** Turns the arguments of a subcommand into the parameters of its endpoint. */

import { readFileSync } from 'node:fs';
import type { MethodEndpoint } from '../api/endpoints.js';
import { type FieldSchemas, flag, metadataOf, optional, type Schema, text } from '../api/schema.js';
import { alternativesOf, isOptional } from '../api/schema-walk.js';
import { isJson, parseTextValues } from '../api/text-value.js';
import { parseSignedDuration } from '../base/duration.js';
import { parseJson } from '../base/json.js';
import { decodeText } from '../base/text.js';
import { CommandLineError, UsageError } from './command-line-error.js';
import { flagOf, flagWithValue, type ParsedArguments, quoteUnexpectedArgument } from './flags.js';

/** A number and a unit, for each of five units. */
const DURATION_WORDS = 10;

/** Flags that the command line handles itself. */
export function cliOnlyFlags(endpoint?: MethodEndpoint): FieldSchemas {
  return {
    ...(endpoint?.method.isVariadic && {
      stdin: optional(flag(), 'Read the last argument from standard input, as bytes.'),
    }),
    ...(endpoint?.name === 'node.commandBuffer' && {
      raw: optional(flag(), 'Print the bytes of a string reply instead of base64.'),
    }),
    at: optional(
      text(),
      'The control address or its port. Default: REDIS_TEST_CLUSTER_CONTROL, or the only running cluster.',
    ),
    json: optional(flag(), 'Print the result as one line of JSON.'),
  };
}

export function usageOf(command: string, { entries }: MethodEndpoint): string {
  const parts = ordered(entries).map(([name, schema]) =>
    isOptional(schema) ? `[${flagWithValue(name, schema)}]` : `<${name}${isList(schema) ? '...' : ''}>`,
  );
  return ['redis-test-cluster', command, ...parts].join(' ');
}

/** Words fill the parameters that have no flag, required ones first. An array takes all remaining words. */
export function paramsFromArguments(
  command: string,
  endpoint: MethodEndpoint,
  given: ParsedArguments,
): Record<string, unknown> {
  const { entries } = endpoint;
  const texts = new Map([...given.flags].filter(([name]) => name in entries));
  const open = ordered(entries).filter(
    ([name]) => !texts.has(name) && name !== 'limit' && name !== 'timeoutMs',
  );
  const required = open.filter(([, schema]) => !isOptional(schema)).length;
  const words: string[] = [];
  const rest = [...given.words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const { text, after = '' } = word;
    const schema = entries[after];
    const candidates = [
      texts.get(after)?.[0] ?? '',
      text,
      ...rest.slice(0, DURATION_WORDS).map((next) => next.text),
    ];
    const length = schema === undefined ? 1 : lengthOf(schema, candidates);
    if (length > 1) {
      texts.set(after, [candidates.slice(0, length).join(' ')]);
      rest.splice(0, length - 2);
    } else if (
      schema !== undefined &&
      words.length >= required &&
      alternativesOf(schema).some(({ item }) => item !== undefined)
    )
      throw new UsageError(
        `${flagOf(after)} is followed by several values; separate them with commas, or repeat the flag`,
      );
    else words.push(text);
  }
  for (const [name, schema] of open) {
    if (words.length === 0) break;
    const takesAll = isList(schema) && !(alternativesOf(schema).length > 1 && isJson(words[0] ?? ''));
    texts.set(name, takesAll ? words.splice(0) : [words.splice(0, lengthOf(schema, words)).join(' ')]);
  }
  if (words[0] !== undefined)
    throw new UsageError(
      `unexpected argument ${quoteUnexpectedArgument(
        words[0],
        given.words.map((word) => word.text),
      )}. Usage: ${usageOf(command, endpoint)}`,
    );
  return Object.fromEntries(
    [...texts].map(([name, values]) => [name, valueFrom(command, name, entries[name] as Schema, values)]),
  );
}

function valueFrom(command: string, name: string, schema: Schema, texts: readonly string[]): unknown {
  const [path = ''] = texts;
  if (metadataOf(schema).kind !== 'snapshot' || path.trimStart().startsWith('{'))
    return parseTextValues(command, name, schema, texts);
  return parseJson(command, path, decodeText(readInput(path)));
}

/** @param path `-` for standard input. */
export function readInput(path: string): Buffer {
  try {
    return readFileSync(path === '-' ? 0 : path);
  } catch (cause) {
    throw new CommandLineError(
      `cannot read ${quoteUnexpectedArgument(path, [])}: ${(cause as NodeJS.ErrnoException).code}`,
      { cause },
    );
  }
}

function ordered(entries: FieldSchemas): [string, Schema][] {
  return Object.entries(entries).sort(([, a], [, b]) => Number(isOptional(a)) - Number(isOptional(b)));
}

export function isList(schema: Schema): boolean {
  return alternativesOf(schema)[0]?.item !== undefined;
}

/** How many words make up the next value. Only a duration can have several: `2 minutes`, `1h 30m`. */
function lengthOf(schema: Schema, words: readonly string[]): number {
  if (!alternativesOf(schema).some((form) => metadataOf(form).kind?.endsWith('duration'))) return 1;
  const first = words.slice(0, DURATION_WORDS);
  return (
    first.findLastIndex((_, last) => parseSignedDuration(first.slice(0, last + 1).join(' ')) !== null) + 1 ||
    1
  );
}
