/** One node as its own process, in place of redis-server: it listens, logs, saves and exits in the same way (main in server.c). */

import { unlinkSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { resolveStrict } from '../../base/strict.js';
import { realNowMs } from '../../runtime/natives.js';
import type { ConfigValues } from '../config/config.js';
import { ConfigError } from '../config/config-error.js';
import { ClockController } from '../io/clock-controller.js';
import { DirectoryStorage } from '../io/directory-storage.js';
import { scriptingHostOf } from '../io/lua-interpreter.js';
import { warnOfMissingModule } from '../io/module-hint.js';
import { TcpConnector } from '../io/outside-connector.js';
import { withUmask } from '../io/umask.js';
import type { ModuleName } from '../modules/index.js';
import type { SentinelMode } from '../node/node.js';
import { StartError } from '../persistence/start-error.js';
import { lifecycleLogLevel } from '../releases/lifecycle-log-level.js';
import { type RedisVersion, releaseOf, termsFor } from '../releases/releases.js';
import { fromByteString } from '../resp/byte-string.js';
import { Random } from '../time/random.js';
import { VirtualClock } from '../time/virtual-clock.js';
import { Network } from '../virtual-network/network.js';
import { NodeProcess } from '../virtual-network/node-process.js';
import { spawnChild } from './child-process.js';
import {
  busPortOf,
  closeKeepingSocketFile,
  ListenError,
  type Listeners,
  ServerListeners,
} from './listeners.js';
import { logoOf } from './logo.js';
import { checkPortChange } from './port-refusal.js';
import { type ServerConfig, UnreadableConfig } from './server-config.js';
import type { ServerLog } from './server-log.js';
import { ServerTls } from './server-tls.js';
import { SystemLog } from './system-log.js';

const PORT_DIRECTIVES = ['port', 'tls-port', 'bind'] as const;
const DEFAULT_PID_FILE = '/var/run/redis.pid';
const KILLED = 128 + 9;

/** What a server gets from a program that runs several of them on one clock. */
export interface SharedProcess {
  readonly clockController: ClockController;
  /** Carries replication and the cluster bus between the servers. */
  readonly network: Network;
  readonly ip: string;
  /** Called before the server reads what a client has sent. */
  beforeRequest?(): void;
  /** Called before the server opens its ports, and before CONFIG SET changes them. */
  onConfigured?(values: ConfigValues): void;
  /** Called at the instant at which the server ends. Its ports close a little later. */
  onExit?(): void;
  /** Provides listeners to use instead of this machine's ports. */
  listenersOf?(process: NodeProcess, tls: ServerTls): Listeners;
}

export class Server {
  readonly #version: RedisVersion;
  readonly #log: ServerLog;
  readonly #config: ServerConfig;
  readonly #values: ConfigValues;
  readonly #clockController: ClockController;
  readonly #connector: TcpConnector;
  readonly #storage: DirectoryStorage;
  readonly #process: NodeProcess;
  readonly #listeners: Listeners;
  readonly #shared: SharedProcess | undefined;
  readonly #tls: ServerTls;
  readonly #sentinel: SentinelMode | undefined;
  readonly #modules: readonly ModuleName[];
  readonly #pidFile: string | null;
  #exit: (code: number) => void = () => undefined;
  #interrupts = 0;

  /** @param values from loadConfig(). @throws UnreadableConfig */
  constructor(
    config: ServerConfig,
    values: ConfigValues,
    version: RedisVersion,
    log: ServerLog,
    sentinel?: SentinelMode,
    modules: readonly ModuleName[] = [],
    shared?: SharedProcess,
  ) {
    this.#shared = shared;
    this.#sentinel = sentinel;
    this.#version = version;
    this.#modules = modules;
    this.#config = config;
    this.#log = log;
    this.#values = values;
    const { dir, pidfile, daemonize, port } = values;
    if (this.#values['syslog-enabled'])
      log.system = new SystemLog(
        fromByteString(this.#values['syslog-ident']),
        this.#values['syslog-facility'],
      );
    this.#announceStart();
    log.isStarting = false;
    this.#clockController = shared?.clockController ?? ownClockController();
    const tls = new ServerTls(log);
    if (!tls.load(this.#values))
      throw new UnreadableConfig('Failed to configure TLS. Check logs for more info.');
    this.#tls = tls;
    this.#connector = new TcpConnector(this.#clockController, version, shared === undefined, tls);
    this.#storage = new DirectoryStorage(
      fromByteString(dir),
      (run) => this.#input(run),
      log.environment.umask,
    );
    const ofMachine = pidfile === '' && daemonize ? DEFAULT_PID_FILE : pidfile;
    this.#pidFile = ofMachine === '' ? null : resolve(fromByteString(dir), fromByteString(ofMachine));
    this.#process = this.#newProcess(port);
    this.#listeners =
      shared?.listenersOf?.(this.#process, tls) ??
      new ServerListeners(this.#clockController, this.#connector, log, this.#process, tls);
  }

  get process(): NodeProcess {
    return this.#process;
  }

  /** Starts serving. @param onUp called once connections are accepted. @returns the exit code, when the server ends. */
  async run(onUp: () => void): Promise<number> {
    const ended = new Promise<number>((end) => {
      this.#exit = (code) => {
        this.#shared?.onExit?.();
        end(code);
      };
    });
    this.#log.write('notice', 'monotonic clock: POSIX clock_gettime');
    if (!this.#lockNodesConf()) return this.#close(1);
    this.#announce();
    try {
      await this.#listeners.open(this.#values);
      this.#clockController.input(() => this.#process.start());
    } catch (error) {
      // A StartError has already been logged.
      if (error instanceof ConfigError && this.#sentinel !== undefined)
        reportBadConfig(error, this.#version, this.#log);
      else if (!(error instanceof StartError))
        this.#log.write('warning', error instanceof Error ? error.message : String(error));
      return this.#close(1);
    }
    this.#listeners.serve();
    onUp();
    // A node's listeners and timers are unref'd, so something else must keep the process alive.
    const keepAlive = setInterval(() => undefined, 60_000);
    const code = await ended;
    clearInterval(keepAlive);
    return this.#close(code);
  }

  onSignal(signal: 'SIGINT' | 'SIGTERM'): void {
    if (signal === 'SIGINT' && this.#interrupts++ > 0) {
      this.#log.writeFromHandler('You insist... exiting now.');
      this.#exit(1);
    } else if (!this.#process.isRunning || this.#process.node.loading) {
      this.#log.writeFromHandler('Received shutdown signal during loading, exiting now.');
      this.#exit(0);
    } else {
      this.#log.writeFromHandler(`Received ${signal} scheduling shutdown...`);
      this.#input(() => this.#process.node.shutdown.requestBySignal(signal));
    }
  }

  /** As SIGKILL, for a server in a shared process. */
  kill(): void {
    const socket = this.#process.isRunning ? fromByteString(this.#values.unixsocket) : '';
    closeKeepingSocketFile(socket, () => this.#clockController.input(() => this.#process.kill()));
    this.#exit(KILLED);
  }

  /** As SIGSTOP and SIGCONT, for a server in a shared process. */
  setPaused(isPaused: boolean): void {
    this.#clockController.input(() => (isPaused ? this.#process.pause() : this.#process.resume()));
  }

  #input(run: () => void): void {
    this.#clockController.input(() => this.#process.deliver(run));
  }

  #newProcess(port: number): NodeProcess {
    const { network = new Network(this.#clockController.clock), ip = '' } = this.#shared ?? {};
    network.strict = resolveStrict();
    const { pid } = this.#log.environment;
    const seed = Math.floor((realNowMs() * 1000 + pid * 7919) % 0x1_0000_0000);
    const made = new NodeProcess(
      network,
      new Random(seed),
      {
        name: `${ip}:${port}`,
        ip,
        port,
        busPort: busPortOf(this.#values),
        version: this.#version,
        modules: this.#modules,
        onUnknownCommand: ([command = '']) => warnOfMissingModule(command, this.#version, this.#modules),
        config: () => this.#config.read(),
        configFile: this.#config.file,
        sentinel: this.#sentinel,
        storage: this.#storage,
        processId: pid,
        scripting: scriptingHostOf(this.#clockController),
        spawnChild: (onKilled) =>
          this.#shared === undefined
            ? spawnChild((signal) => this.#clockController.input(() => onKilled(signal)))
            : null,
        warmUp: () => this.#shared?.beforeRequest?.(),
        onShutdown: () => {
          this.#removePidFile();
          this.#listeners.refuse();
        },
      },
      {
        onEvent: () => undefined,
        onLog: (_process, level, text) => this.#writeLog(level, text),
        onExit: (_process, code) => this.#exit(code),
        onStateChanged: () => this.#followProcess(),
      },
    );
    made.outside = this.#connector;
    return made;
  }

  #writeLog(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void {
    if (this.#process.isRunning) {
      const { node } = this.#process;
      this.#log.level = node.config.values.loglevel;
      this.#log.format = node.config.values;
      this.#log.directory = this.#storage.directory;
      this.#log.isReplica = node.isReplica;
    }
    this.#log.write(level, text);
  }

  /** Opens and closes the ports with the process, as in DEBUG RESTART. */
  #followProcess(): void {
    const work = this.#process.isRunning ? this.#reopen() : this.#listeners.close();
    work.catch((error: unknown) => {
      this.#log.write('warning', error instanceof Error ? error.message : String(error));
      this.#exit(1);
    });
  }

  /** Applies CONFIG SET port, tls-port and bind. The node and its reply wait until it listens; a failure restores the old values. */
  #followPorts(): void {
    const { config } = this.#process.node;
    const { port, 'tls-port': tlsPort, bind } = config.values;
    let working = { port, tlsPort, bind };
    config.onChange((names) => {
      if (!PORT_DIRECTIVES.some((name) => names.has(name))) return undefined;
      const { values } = config;
      const wanted = { port: values.port, tlsPort: values['tls-port'], bind: values.bind };
      if (JSON.stringify(wanted) === JSON.stringify(working)) return undefined;
      const refused = checkPortChange(working, wanted);
      if (refused !== null) {
        this.#log.write('warning', refused.log);
        return refused;
      }
      this.#shared?.onConfigured?.(values);
      this.#process.node.freeze(0);
      this.#process.pause();
      void this.#listeners
        .change(values)
        .then(
          () => {
            working = wanted;
          },
          (error: unknown) => {
            this.#log.write('warning', error instanceof Error ? error.message : String(error));
            config.assign('port', working.port);
            config.assign('tls-port', working.tlsPort);
            config.assign('bind', working.bind);
            this.#shared?.onConfigured?.(config.values);
            void this.#listeners.change(config.values);
          },
        )
        .finally(() => this.#clockController.input(() => this.#process.resume()));
      return undefined;
    });
  }

  async #reopen(): Promise<void> {
    this.#tls.follow(this.#process.node.config);
    this.#followPorts();
    if (this.#listeners.isOpen) return;
    await this.#listeners.open(this.#process.node.config.values);
    this.#listeners.serve();
  }

  #announceStart(): void {
    const log = (text: string): void => this.#log.write(lifecycleLogLevel(this.#version), text);
    const { title } = termsFor(this.#version);
    log(`oO0OoO0OoO0Oo ${title} is starting oO0OoO0OoO0Oo`);
    const { number } = releaseOf(this.#version);
    const { pid, hasArguments } = this.#log.environment;
    log(`${title} version=${number}, bits=64, commit=00000000, modified=0, pid=${pid}, just started`);
    if (!hasArguments) {
      this.#log.write(
        'warning',
        'Warning: no config file specified, using the default config. In order to specify a config file use redis-server /path/to/redis.conf',
      );
    } else {
      log('Configuration loaded');
    }
  }

  #announce(): void {
    const { port, 'tls-port': tlsPort, 'cluster-enabled': isCluster } = this.#values;
    this.#writePidFile();
    const mode = this.#sentinel ? 'sentinel' : isCluster ? 'cluster' : 'standalone';
    const shownPort = port === 0 ? tlsPort : port;
    if (this.#showsLogo)
      this.#log.writeRaw(logoOf(releaseOf(this.#version).number, mode, shownPort, this.#log.environment.pid));
    else this.#log.write('notice', `Running mode=${mode}, port=${shownPort}.`);
  }

  get #showsLogo(): boolean {
    const isTerminal = this.#log.file === '' && this.#log.environment.isTty;
    return (isTerminal && !this.#values['syslog-enabled']) || this.#values['always-show-logo'];
  }

  #lockNodesConf(): boolean {
    if (!this.#values['cluster-enabled']) return true;
    const file = this.#values['cluster-config-file'];
    try {
      if (this.#storage.lock(file)) return true;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#log.write('warning', `Can't open ${file} in order to acquire a lock: ${reason}`);
      return false;
    }
    this.#log.write(
      'warning',
      `Sorry, the cluster configuration file ${file} is already used by a different Redis Cluster node. Please make sure that different nodes use different cluster configuration files.`,
    );
    return false;
  }

  #writePidFile(): void {
    const file = this.#pidFile;
    const { pid, umask } = this.#log.environment;
    if (file === null) return;
    try {
      withUmask(umask, () => writeFileSync(file, `${pid}\n`));
    } catch {
      // Like Redis, continue without a pid file.
    }
  }

  #removePidFile(): void {
    if (this.#pidFile === null) return;
    this.#log.write('notice', 'Removing the pid file.');
    try {
      unlinkSync(this.#pidFile);
    } catch {
      // The pid file is already gone.
    }
  }

  async #close(code: number): Promise<number> {
    await this.#listeners.close();
    await this.#connector.closeStreams();
    if (this.#shared === undefined) this.#clockController.stop();
    else this.#clockController.input(() => this.#process.kill());
    this.#storage.close();
    return code;
  }
}

function ownClockController(): ClockController {
  const clockController = new ClockController(new VirtualClock(realNowMs()), 'flowing');
  // The clock starts on a whole millisecond. Without this call, it would lag other processes by the remaining fraction.
  clockController.flowWithRealTime();
  clockController.skipsLostTime = true;
  clockController.clock.cronsSleep = false;
  return clockController;
}

/** This line is logged before the configuration applies, so it goes to standard output despite `logfile`. */
export function logReadingStdin(version: RedisVersion, log: ServerLog): void {
  log.write(lifecycleLogLevel(version), 'Reading config from stdin');
}

/** Reports a configuration or listening error as Redis does. @returns false for any other error. */
export function reportBadConfig(error: unknown, version: RedisVersion, log: ServerLog): boolean {
  if (error instanceof ConfigError) log.environment.printError(error.report(version));
  else if (error instanceof UnreadableConfig || error instanceof ListenError)
    log.write('warning', error.message);
  else return false;
  return true;
}
