// The defaults and limits of Bloom and cuckoo filters. A node knows these directives only if it has loaded the module.
// https://redis.io/docs/latest/develop/data-types/probabilistic/configuration/

import { type Directive, directiveTable, type ValueOf } from '../../config/directive.js';
import { integerDirective } from '../../config/number-directives.js';
import { parseDouble } from '../../resp/double.js';

const MAX_CAPACITY = 2 ** 30;
const DEFAULT_ERROR_RATE = 0.01;

const errorRate: Directive<number> = {
  defaultValue: DEFAULT_ERROR_RATE,
  parse([text = '']) {
    const value = parseDouble(text);
    return value !== null && value > 0 && value < 1
      ? { value, text: String(value) }
      : { refused: 'argument must be a number between 0 and 1 exclusive' };
  },
  print: String,
  rewrite: (name, value) => [{ line: `${name} ${value}`, force: value !== DEFAULT_ERROR_RATE }],
};

export const BLOOM_DIRECTIVES = directiveTable({
  'bf-error-rate': errorRate,
  'bf-initial-size': integerDirective(100, 1, MAX_CAPACITY),
  'bf-expansion-factor': integerDirective(2, 0, 32_768),
  'cf-initial-size': integerDirective(1024, 2, MAX_CAPACITY),
  'cf-bucket-size': integerDirective(2, 1, 255),
  'cf-max-iterations': integerDirective(20, 1, 65_535),
  'cf-expansion-factor': integerDirective(1, 0, 32_768),
  'cf-max-expansions': integerDirective(32, 1, 65_536),
});

export type BloomConfig = {
  readonly [Name in keyof typeof BLOOM_DIRECTIVES]: ValueOf<(typeof BLOOM_DIRECTIVES)[Name]>;
};
