// The module's directives, mostly defaults of new series. A node knows them only if it has loaded the module.
// https://redis.io/docs/latest/develop/data-types/timeseries/configuration/

import { type Directive, directiveTable, type ValueOf } from '../../config/directive.js';
import { integerDirective, LONG_MAX } from '../../config/number-directives.js';
import { enumDirective, stringDirective } from '../../config/scalar-directives.js';
import { parseDouble } from '../../resp/double.js';

export const DUPLICATE_POLICIES = ['block', 'first', 'last', 'min', 'max', 'sum'] as const;
export type DuplicatePolicy = (typeof DUPLICATE_POLICIES)[number];

export const CHUNK_SIZE_RULE = 'must be a multiple of 8 in the range [48 .. 1048576]';
export const isChunkSize = (bytes: number): boolean => bytes >= 48 && bytes <= 1_048_576 && bytes % 8 === 0;

const valueDifference: Directive<number> = {
  defaultValue: 0,
  parse([argument = '']) {
    const value = parseDouble(argument);
    return value !== null && value >= 0 && Number.isFinite(value)
      ? { value, text: String(value) }
      : { refused: 'argument must be a number that is not negative' };
  },
  print: (value) => value.toFixed(6),
  rewrite: (name, value) => [{ line: `${name} ${value}`, force: value !== 0 }],
};

export const TIME_SERIES_DIRECTIVES = directiveTable({
  'ts-retention-policy': integerDirective(0, 0, Number.MAX_SAFE_INTEGER),
  'ts-duplicate-policy': enumDirective(DUPLICATE_POLICIES, 'block'),
  'ts-chunk-size-bytes': integerDirective(4096, 0, LONG_MAX, {
    refuses: (bytes) => (isChunkSize(bytes) ? null : `argument ${CHUNK_SIZE_RULE}`),
  }),
  'ts-ignore-max-time-diff': integerDirective(0, 0, Number.MAX_SAFE_INTEGER),
  'ts-ignore-max-val-diff': valueDifference,
  // This has no effect here. Redis applies it only to the series that ts-compaction-policy creates.
  'ts-encoding': enumDirective(['compressed', 'uncompressed'], 'compressed'),
  'ts-compaction-policy': stringDirective('', {
    validate: (policy) =>
      policy === '' ? null : 'built-in nodes do not support default compaction rules; use TS.CREATERULE',
  }),
  'ts-num-threads': integerDirective(3, 1, 16, { immutable: true }),
});

export type TimeSeriesConfig = {
  readonly [Name in keyof typeof TIME_SERIES_DIRECTIVES]: ValueOf<(typeof TIME_SERIES_DIRECTIVES)[Name]>;
};
