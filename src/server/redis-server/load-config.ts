/**
 * Loads and checks the configuration before the server daemonizes or logs its start, as Redis does, so that the caller
 * sees errors.
 */
import { Config, type ConfigLine, type ConfigValues } from '../config/config.js';
import { ConfigError } from '../config/config-error.js';
import { type ModuleName, modulesOf } from '../modules/index.js';
import type { SentinelMode } from '../node/node.js';
import type { RedisVersion } from '../releases/releases.js';
import { Random } from '../time/random.js';
import { VirtualClock } from '../time/virtual-clock.js';
import { MemoryStorage } from '../virtual-network/memory-storage.js';
import { Network } from '../virtual-network/network.js';
import { NodeProcess } from '../virtual-network/node-process.js';
import type { ServerLog } from './server-log.js';

/** The directives that only a node can check. */
const OF_NODE = /^(sentinel|user|rename-command)$/i;

interface Program {
  readonly version: RedisVersion;
  readonly sentinel: SentinelMode | undefined;
  readonly modules: readonly ModuleName[];
}

/** Checks the configuration, and applies its log directives. @throws ConfigError */
export function loadConfig(lines: readonly ConfigLine[], program: Program, log: ServerLog): ConfigValues {
  const { version, sentinel, modules } = program;
  const { values } = new Config(lines, version, sentinel !== undefined, modulesOf(version, modules));
  log.directory = values.dir;
  log.file = values.logfile;
  log.level = values.loglevel;
  log.format = values;
  checkLogFile(log);
  checkOnNode(lines, program, log);
  return values;
}

/** Refuses a log file that cannot be opened, like loadServerConfigFromString in config.c. */
function checkLogFile(log: ServerLog): void {
  const { problem } = log;
  if (problem === null) return;
  log.file = '';
  throw new ConfigError(`Can't open the log file: ${problem}`);
}

/** Checks the OF_NODE directives on a node without files, ports or peers, whose clock never moves. */
function checkOnNode(lines: readonly ConfigLine[], program: Program, log: ServerLog): void {
  if (!lines.some(({ name }) => OF_NODE.test(name))) return;
  // acl-pubsub-default decides which of a user's rules are valid.
  const tried = lines.filter(({ name }) => OF_NODE.test(name) || name.toLowerCase() === 'acl-pubsub-default');
  const warnings: string[] = [];
  const trial = new NodeProcess(
    new Network(new VirtualClock(0)),
    new Random(0),
    {
      ...program,
      name: 'trial',
      ip: '',
      port: 1,
      busPort: 2,
      config: () => tried,
      storage: new MemoryStorage(),
    },
    {
      onEvent: () => undefined,
      onLog(_process, level, text) {
        if (level === 'warning') warnings.push(text);
      },
    },
  );
  try {
    trial.start();
    trial.kill();
  } catch (error) {
    // Redis finds an error that names no line, such as an unknown command in a user's rules, only after it has daemonized.
    if (error instanceof ConfigError && error.line === null) return;
    for (const text of warnings) log.write('warning', text);
    throw error;
  }
}
