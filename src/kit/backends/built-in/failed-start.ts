/**
 * Explains why a built-in node does not start. To find a `version` or `modules` that loads its files, other
 * nodes are started on copies of its disk, each with a network and a clock of its own.
 */
import { escapeControlCharacters } from '../../../base/arguments.js';
import { redactText } from '../../../base/secrets.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { MODULE_NAMES, type ModuleName, modulesProblem } from '../../../server/modules/index.js';
import { StartError } from '../../../server/persistence/start-error.js';
import {
  newestLoadableRelease,
  REDIS_VERSIONS,
  type RedisVersion,
  releaseOf,
} from '../../../server/releases/releases.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import { Random } from '../../../server/time/random.js';
import { VirtualClock } from '../../../server/time/virtual-clock.js';
import { MemoryStorage } from '../../../server/virtual-network/memory-storage.js';
import { Network } from '../../../server/virtual-network/network.js';
import { NodeProcess } from '../../../server/virtual-network/node-process.js';

type FailedProcess = NodeProcess & { readonly disk: MemoryStorage };

const SHOWN_LINES = 5;
const SHOWN_CHARS = 500;
/** Warnings that say nothing about the cause of a failure. */
const ROUTINE_WARNING = /^(?:Server initialized|Terminating server|Short read or OOM)/;
/** Warnings about content that another release or a module may support, as opposed to a damaged file. */
const UNSUPPORTED_CONTENT = /Can't handle |module data I can't load|Unknown (?:command|RDB encoding type)/;

/** Adds the node's warnings to the error of a start, and the options with which the start would succeed. */
export function explainFailedStart(error: unknown, failed: FailedProcess, warnings: readonly string[]): void {
  const remedy = isUnsupported(error, warnings) ? remedyFor(failed, error instanceof StartError) : '';
  if (error instanceof ConfigError) error.remedy = remedy;
  if (!(error instanceof StartError)) return;
  const lines = warnings
    .filter((line) => !ROUTINE_WARNING.test(line) && !error.message.includes(line.trim()))
    .slice(-SHOWN_LINES)
    .map(
      (line) =>
        `\n  ${escapeControlCharacters(redactText(fromByteString(line)).trim().slice(0, SHOWN_CHARS))}`,
    );
  error.message += (lines.length === 0 ? '' : `\nThe node logged:${lines.join('')}`) + remedy;
}

function isUnsupported(error: unknown, logged: readonly string[]): boolean {
  return (
    error instanceof ConfigError ||
    (error instanceof StartError && logged.some((line) => UNSUPPORTED_CONTENT.test(line)))
  );
}

/**
 * Returns a hint for the error of a failed start, such as "The node starts with { version: '7.4' }". It names
 * the nearest release and the fewest modules that can load the node's files. Empty if no release can.
 */
function remedyFor(failed: FailedProcess, isDataFile: boolean): string {
  const { version: own, modules: given = [], sentinel } = failed.options;
  for (const version of releasesNearestTo(own)) {
    // Do not suggest a release whose built-in node loads newer data files than the real server of that
    // release.
    if (isDataFile && version !== own && newestLoadableRelease(version) !== version) continue;
    if (modulesProblem(given, version) !== null) continue;
    const takesModules = sentinel === undefined && modulesProblem(MODULE_NAMES, version) === null;
    const outcome = tryStart(failed, version, takesModules ? MODULE_NAMES : given);
    if (outcome === 'damaged') break;
    if (outcome === 'unsupported') continue;
    const modules = takesModules ? neededModules(failed, version) : given;
    const options = [
      ...(version === own ? [] : [`version: '${version}'`]),
      ...(modules.every((name) => given.includes(name)) ? [] : [`modules: ['${modules.join("', '")}']`]),
    ];
    return options.length === 0 ? '' : `\nThe node starts with { ${options.join(', ')} }.`;
  }
  return '';
}

/** All releases: the same family before the other one, and newer releases before older ones. */
function releasesNearestTo(own: RedisVersion): RedisVersion[] {
  const index = REDIS_VERSIONS.indexOf(own);
  const isForeign = (version: RedisVersion): boolean => releaseOf(version).family !== releaseOf(own).family;
  return [...REDIS_VERSIONS.slice(index), ...REDIS_VERSIONS.slice(0, index).reverse()].sort(
    (one, other) => Number(isForeign(one)) - Number(isForeign(other)),
  );
}

/**
 * Returns the modules that `version` needs to load the node's files, plus those that were already configured.
 */
function neededModules(failed: FailedProcess, version: RedisVersion): readonly ModuleName[] {
  const { modules: given = [] } = failed.options;
  if (tryStart(failed, version, given) === 'started') return given;
  return MODULE_NAMES.filter(
    (name, index) =>
      given.includes(name) || tryStart(failed, version, MODULE_NAMES.toSpliced(index, 1)) !== 'started',
  );
}

function tryStart(
  { options, disk, network }: FailedProcess,
  version: RedisVersion,
  modules: readonly ModuleName[],
): 'started' | 'unsupported' | 'damaged' {
  const storage = new MemoryStorage();
  storage.restore(disk.snapshot());
  const logged: string[] = [];
  const trial = new NodeProcess(
    new Network(new VirtualClock(network.clock.nowMs())),
    new Random(1),
    { ...options, version, modules, storage, preconfigured: undefined, onUnknownCommand: () => undefined },
    { onEvent: () => undefined, onLog: (_process, _level, text) => logged.push(text) },
  );
  try {
    trial.start();
    return 'started';
  } catch (error) {
    return isUnsupported(error, logged) ? 'unsupported' : 'damaged';
  } finally {
    trial.kill();
  }
}
