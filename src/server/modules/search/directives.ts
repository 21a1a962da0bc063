// The search module's directives. A node knows them only if it has loaded the module.
// https://redis.io/docs/latest/develop/ai/search-and-query/administration/configuration/

import type { Config } from '../../config/config.js';
import { type Directive, directiveTable } from '../../config/directive.js';
import { integerDirective } from '../../config/number-directives.js';

const MAX_INT = 2 ** 31 - 1;

const anyDialect = integerDirective(1, 1, 4);
const dialect: Directive<number> = {
  ...anyDialect,
  parse: (args, ...rest) =>
    args[0] === '4'
      ? { refused: `DIALECT ${args[0]} is not supported by redis-test-cluster` }
      : anyDialect.parse(args, ...rest),
};

export const SEARCH_DIRECTIVES = directiveTable({
  'search-default-dialect': dialect,
  'search-timeout': integerDirective(500, 0, MAX_INT),
  'search-min-prefix': integerDirective(2, 1, MAX_INT),
  'search-max-prefix-expansions': integerDirective(200, 1, MAX_INT),
  'search-max-search-results': integerDirective(1_000_000, 0, MAX_INT),
});

export type SearchConfig = Readonly<Record<keyof typeof SEARCH_DIRECTIVES, number>>;

export function searchConfig({ values }: Config): SearchConfig {
  return values as unknown as SearchConfig;
}
