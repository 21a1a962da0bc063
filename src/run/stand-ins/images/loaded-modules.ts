/** Maps the file names in `loadmodule` directives to built-in modules. */
import type { ConfigLine } from '../../../server/config/config.js';
import { type ModuleName, modulesProblem } from '../../../server/modules/index.js';
import type { RedisVersion } from '../../../server/releases/releases.js';

const FILES: Readonly<Record<ModuleName, RegExp>> = {
  json: /re(dis)?json[^/]*$/i,
  bloom: /re(dis)?bloom[^/]*$/i,
  timeseries: /redistimeseries[^/]*$/i,
  search: /rediss?earch[^/]*$/i,
};

/**
 * Returns the built-in module that a `loadmodule` line loads. It returns undefined for other lines, and if
 * the release cannot have that module.
 */
export function moduleLoadedBy({ name, args }: ConfigLine, version: RedisVersion): ModuleName | undefined {
  const module = name === 'loadmodule' ? moduleOfFile(args[0] ?? '') : undefined;
  return module !== undefined && modulesProblem([module], version) === null ? module : undefined;
}

export function moduleOfFile(file: string): ModuleName | undefined {
  return (Object.keys(FILES) as ModuleName[]).find((one) => FILES[one].test(file));
}
