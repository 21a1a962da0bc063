/** The options of the setup entry, as the launcher applies them. */
import { invalid, show } from '../../base/arguments.js';
import { engineOf } from '../../kit/backends/process/engine.js';
import type { ClusterOptions } from '../../kit/start/cluster-options.js';
import { REDIS_VERSIONS, RELEASES } from '../../server/releases/releases.js';
import { readOptions, type SetupOptions } from '../../setup/options.js';
import type { RunArguments } from './arguments.js';

type Started = Pick<
  ClusterOptions,
  'version' | 'modules' | 'engine' | 'clock' | 'startTime' | 'hazards' | 'report'
>;

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function optionsOf({ hazards, report }: RunArguments): SetupOptions {
  const options = readOptions(undefined, [process.cwd()]);
  const completed = <Given extends Started>(given: Given): Given => {
    const { version, engine, clock = 'flowing', startTime } = given;
    if (clock !== 'flowing' || startTime !== undefined)
      invalid(
        'run',
        `the nodes share one clock with all processes, which starts at the real date and never stands still. Remove the option ${startTime === undefined ? `clock: ${show(clock)}` : 'startTime'}`,
      );
    const newest = REDIS_VERSIONS.findLast((one) => RELEASES[one].family === 'redis');
    const defaults =
      version === undefined && engineOf(engine) === null ? { version: newest, modules: true } : {};
    return { ...defaults, ...given, ...(hazards && { hazards }), ...(report !== undefined && { report }) };
  };
  const { servers = [], cluster, sentinel } = options;
  const list = typeof servers === 'number' ? Array.from({ length: servers }, () => ({})) : servers;
  const server =
    options.server ?? (list.length === 0 && cluster === undefined && sentinel === undefined ? {} : undefined);
  return {
    ...options,
    servers: list.map(completed),
    ...(server && { server: completed(server) }),
    ...(cluster && { cluster: completed(cluster) }),
    ...(sentinel && { sentinel: completed(sentinel) }),
  };
}
