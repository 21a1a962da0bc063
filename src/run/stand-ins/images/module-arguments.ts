/** Turns the arguments of `loadmodule` into the directives that Redis 8 has for them. */
import { escapeControlCharacters } from '../../../base/arguments.js';
import type { ConfigLine } from '../../../server/config/config.js';
import type { ModuleName } from '../../../server/modules/index.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { moduleOfFile } from './loaded-modules.js';

const DIRECTIVES: Readonly<Record<ModuleName, Readonly<Record<string, string>>>> = {
  json: {},
  bloom: {
    ERROR_RATE: 'bf-error-rate',
    INITIAL_SIZE: 'bf-initial-size',
    CF_MAX_EXPANSIONS: 'cf-max-expansions',
  },
  timeseries: {
    RETENTION_POLICY: 'ts-retention-policy',
    DUPLICATE_POLICY: 'ts-duplicate-policy',
    CHUNK_SIZE_BYTES: 'ts-chunk-size-bytes',
    IGNORE_MAX_TIME_DIFF: 'ts-ignore-max-time-diff',
    IGNORE_MAX_VAL_DIFF: 'ts-ignore-max-val-diff',
  },
  search: {
    DEFAULT_DIALECT: 'search-default-dialect',
    TIMEOUT: 'search-timeout',
    MINPREFIX: 'search-min-prefix',
    MAXEXPANSIONS: 'search-max-prefix-expansions',
    MAXPREFIXEXPANSIONS: 'search-max-prefix-expansions',
    MAXSEARCHRESULTS: 'search-max-search-results',
  },
};

const WITHOUT_VALUE = /^(NOGC|NO_MEM_POOLS|SAFEMODE|CONCURRENT_WRITE_MODE)$|=/;
/** The largest value of a `search-` directive. The 64-bit module arguments are clamped to it. */
const UNLIMITED = 2 ** 31 - 1;

/**
 * The environment variables through which the Redis Stack images pass arguments to modules. Each row has the
 * variable, the module's file name, and the default arguments.
 */
const STACK_VARIABLES = [
  ['REDISEARCH_ARGS', 'redisearch', ['MAXSEARCHRESULTS', '10000']],
  ['REDISTIMESERIES_ARGS', 'redistimeseries', []],
  ['REDISJSON_ARGS', 'rejson', []],
  ['REDISBLOOM_ARGS', 'redisbloom', []],
] as const;

/** The flags with which the entrypoint of Redis Stack passes arguments to its modules. */
export function stackModuleFlags(wordsOf: (variable: string) => readonly string[]): string[] {
  return STACK_VARIABLES.flatMap(([variable, file, usual]) => {
    const given = wordsOf(variable);
    const args = given.length > 0 ? given : usual;
    return args.length > 0 ? ['--loadmodule', `/opt/redis-stack/lib/${file}.so`, ...args] : [];
  });
}

/** Converts the arguments of a `loadmodule` line to directives. Any other line gives an empty list. */
export function moduleDirectivesOf(line: ConfigLine): ConfigLine[] {
  return [...argumentsOf(line)].flatMap(({ directive, values }) =>
    directive === undefined
      ? []
      : { ...line, name: directive, args: values.map((value) => withinRange(directive, value)) },
  );
}

/**
 * Returns the names of the module arguments that have no effect. Their values are omitted as possibly secret.
 */
export function ignoredModuleArguments(lines: readonly ConfigLine[]): string[] {
  return lines
    .flatMap((line) => [...argumentsOf(line)])
    .filter(({ directive }) => directive === undefined)
    .map(({ word }) => escapeControlCharacters(fromByteString(word.replace(/=.*/s, '=...'))));
}

function* argumentsOf({ name, args }: ConfigLine) {
  const module = name === 'loadmodule' ? moduleOfFile(args[0] ?? '') : undefined;
  if (module === undefined) return;
  const rest = args.slice(1);
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const key = word.toUpperCase();
    yield {
      word,
      directive: DIRECTIVES[module][key],
      values: rest.splice(0, WITHOUT_VALUE.test(key) ? 0 : 1),
    };
  }
}

function withinRange(directive: string, value: string): string {
  const isUnlimited =
    (directive === 'search-max-search-results' && value === '-1') ||
    (directive.startsWith('search-') && /^\d+$/.test(value) && Number(value) > UNLIMITED);
  return isUnlimited ? String(UNLIMITED) : value;
}
