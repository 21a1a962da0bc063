/** Tells the user, once per process, how to turn on the module of a command that a node did not know. */
import { warn } from '../../runtime/warning.js';
import { type ModuleName, modulesProblem, moduleWithCommand } from '../modules/index.js';
import type { RedisVersion } from '../releases/releases.js';

let hasHinted = false;

export function warnOfMissingModule(
  command: string,
  version: RedisVersion,
  loaded: readonly ModuleName[] = [],
): void {
  const name = hasHinted ? undefined : moduleWithCommand(command);
  // Give no hint if the module is loaded. Its command may then be unknown because of rename-command.
  if (name === undefined || loaded.includes(name)) return;
  hasHinted = true;
  const release = modulesProblem([name], version) === null ? '' : ', on Redis 7.2 or later';
  warn(
    `${command.toUpperCase()} belongs to the module '${name}', which is off by default. Start with modules: true${release}. ` +
      'For the setup entry, write "redisTestCluster": { "server": { "modules": true } } into package.json. ' +
      'The start command takes --modules, and the server command REDIS_TEST_CLUSTER_MODULES=true. ' +
      'A container or a Compose service needs an image with modules, such as redis:8, and the entrypoint of that image. ' +
      'These settings do not apply to redis-memory-server, or to a redis-server that the suite spawns: give that server --loadmodule with the file of the module.',
  );
}
