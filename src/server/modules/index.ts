/** The list of modules. A new one needs a folder beside this file and an entry here. */
import { hasCommand } from '../commands/known-module.js';
import type { RedisModule } from '../commands/redis-module.js';
import type { RedisVersion } from '../releases/releases.js';
import { isValkeyProduct, perRelease, since } from '../releases/since.js';
import { bloomModule } from './bloom/module.js';
import { jsonModule } from './json/module.js';
import { searchModule } from './search/module.js';
import { timeSeriesModule } from './timeseries/module.js';
import { vectorSetModule } from './vector-set/module.js';

/** The optional modules, by their names in the `modules` option. */
const OPTIONAL_MODULES = {
  json: jsonModule,
  bloom: bloomModule,
  timeseries: timeSeriesModule,
  search: searchModule,
};

/** Since 9.1, Valkey reports its scripting engine as a module. */
const luaModule: RedisModule = {
  name: 'lua',
  version: 1,
  path: 'lua',
  options: 'handle-repl-async-load|handle-atomic-slot-migration',
  aclCategories: [],
  commandNames: '',
  typeNames: [],
  load: () => ({ commands: [], types: [], argumentDocs: {} }),
};

const builtInModules = perRelease<readonly RedisModule[]>(
  [],
  [since({ redis: '8.0' }), [vectorSetModule]],
  [since({ valkey: '9.1' }), [luaModule]],
);

/** Lists the module names. With this inferred type, our public type declarations get only the names, not RedisModule. */
const namesIn = <Name extends string>(list: Record<Name, RedisModule>) => Object.keys(list) as Name[];

export const MODULE_NAMES = namesIn(OPTIONAL_MODULES);

/** A module of Redis 8 that built-in nodes can load. */
export type ModuleName = (typeof MODULE_NAMES)[number];

/** The modules of a node: those built into its release, then the optional ones. */
export function modulesOf(version: RedisVersion, names: readonly ModuleName[] = []): readonly RedisModule[] {
  const optional = MODULE_NAMES.filter((name) => names.includes(name)).map((name) => OPTIONAL_MODULES[name]);
  return [...builtInModules(version), ...optional];
}

export function moduleWithCommand(command: string): ModuleName | undefined {
  return MODULE_NAMES.find((name) => hasCommand(OPTIONAL_MODULES[name], command));
}

export function moduleWithDirective(directive: string): ModuleName | undefined {
  return MODULE_NAMES.find((name) => Object.hasOwn(OPTIONAL_MODULES[name].directives ?? {}, directive));
}

const acceptsModules = since({ redis: '7.2.0' });

/** Why the release cannot load these modules; null if it can. */
export function modulesProblem(names: readonly ModuleName[], version: RedisVersion): string | null {
  if (names.length === 0 || acceptsModules(version)) return null;
  const reason = isValkeyProduct(version) ? ": Valkey's own modules have other commands and replies" : '';
  return `modules (${names.join(', ')}) need Redis 7.2 or later, such as version '8.8', not ${version}${reason}`;
}
