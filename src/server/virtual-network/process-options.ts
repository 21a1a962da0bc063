/** What a process is started with, and the configuration that follows from it. */

import type { PreconfiguredState } from '../cluster/membership/preconfigured-view.js';
import type { ConfigFile } from '../commands/context.js';
import { Config, type ConfigLine, type ConfigValue } from '../config/config.js';
import { configLinesOf, parseConfigFile } from '../config/config-file.js';
import { directiveEntries } from '../config/directives.js';
import { type ModuleName, modulesOf } from '../modules/index.js';
import type { Node, SentinelMode } from '../node/node.js';
import type { NodeStorage, ScriptingHost } from '../node/node-host.js';
import { configFileOf, isFromConfigRewrite } from '../node/settings/config-file.js';
import type { ChildProcess } from '../persistence/persistence-host.js';
import type { RedisVersion } from '../releases/releases.js';
import type { HostId } from './frames.js';

export interface NodeProcessOptions {
  /** A name that tells the nodes of a cluster apart in logs and injected faults. */
  readonly name: HostId;
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  readonly version: RedisVersion;
  readonly modules?: readonly ModuleName[] | undefined;
  /**
   * The directives for each start. If this is a function, each start calls it, and its result includes the
   * configuration file's directives.
   */
  readonly config: Readonly<Record<string, ConfigValue | undefined>> | (() => readonly ConfigLine[]);
  /**
   * The file that CONFIG REWRITE writes. By default it is a file in the storage, which the next start reads.
   */
  readonly configFile?: ConfigFile | null;
  /** The directives for which `config` overrides the file from CONFIG REWRITE, as a command line does. */
  readonly assigned?: readonly string[];
  readonly storage: NodeStorage;
  readonly sentinel?: SentinelMode | undefined;
  /** The state with which the node first starts, as a member of a preconfigured cluster. */
  readonly preconfigured?: PreconfiguredState | undefined;
  /** The operating system's pid, for a node that runs as a real process. */
  readonly processId?: number;
  /** The script engine. Without it, the node runs no scripts. */
  readonly scripting?: ScriptingHost;
  /** Loads the code that a client's request needs. */
  warmUp?(request: Uint8Array, node: Node): void;
  /** Starts a placeholder process for the child of a background save. */
  spawnChild?(onKilled: (signal: number) => void): ChildProcess | null;
  onUnknownCommand?(argv: readonly string[]): void;
  /** SHUTDOWN is about to end the process. */
  onShutdown?(): void;
}

/** The file that CONFIG REWRITE writes; null when there is none. */
export function configFileFor({ configFile, storage }: NodeProcessOptions): ConfigFile | null {
  return configFile === undefined ? configFileOf(storage) : configFile;
}

/** The configuration for the next start. */
export function readConfig(options: NodeProcessOptions): Config {
  const { config, version, assigned = [] } = options;
  const modules = modulesOf(version, options.modules);
  const isSentinel = options.sentinel !== undefined;
  if (typeof config === 'function') return new Config(config(), version, isSentinel, modules);
  const rewritten = configFileFor(options)?.read() ?? null;
  if (rewritten === null) return new Config(config, version, isSentinel, modules);
  // CONFIG REWRITE omits default values, but a Sentinel has other defaults. So a directive that is missing in
  // a Sentinel's file does not count as reset.
  const isComplete = !isSentinel && isFromConfigRewrite(options.storage, rewritten);
  const entries = directiveEntries(version, modules);
  const given = configLinesOf(config).filter(({ name }) => {
    // CONFIG REWRITE wrote all users to the file, so an initial user that is missing there was deleted.
    // The same holds for the state of a Sentinel.
    if (name === 'user' || name === 'sentinel') return false;
    // A directive that is missing in a file from this node's CONFIG REWRITE was set back to its default.
    const entry = entries.get(name);
    return !isComplete || entry === undefined || assigned.includes(entry.directiveName);
  });
  const saved = parseConfigFile(rewritten).filter(({ name }) => !assigned.includes(name));
  return new Config([...given, ...saved], version, isSentinel, modules);
}
