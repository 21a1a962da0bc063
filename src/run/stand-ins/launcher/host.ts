/**
 * Runs the built-in servers that replace a suite's redis-server processes and Redis containers. These servers
 * share one clock, and connect to each other in memory.
 */

import { hasWaitingClient } from '../../../interception/virtual-time/driver/node-clocks.js';
import type { HazardDetector } from '../../../kit/components/hazards/hazard-detector.js';
import { realNowMs } from '../../../runtime/natives.js';
import { parseCommandLine } from '../../../server/config/config-file.js';
import { ClockController } from '../../../server/io/clock-controller.js';
import { warmUpFully } from '../../../server/io/warm-up.js';
import { busPortOf } from '../../../server/redis-server/listeners.js';
import { loadConfig } from '../../../server/redis-server/load-config.js';
import type { ProcessEnvironment } from '../../../server/redis-server/process-environment.js';
import {
  logReadingStdin,
  reportBadConfig,
  Server,
  type SharedProcess,
} from '../../../server/redis-server/server.js';
import { type ConfigSource, ServerConfig } from '../../../server/redis-server/server-config.js';
import { ServerLog } from '../../../server/redis-server/server-log.js';
import { VirtualClock } from '../../../server/time/virtual-clock.js';
import { Network } from '../../../server/virtual-network/network.js';
import type { Image } from '../images/image.js';
import { moduleLoadedBy } from '../images/loaded-modules.js';
import { moduleDirectivesOf } from '../images/module-arguments.js';
import { watchCommands } from './command-watcher.js';

export interface StandInServerOptions
  extends Pick<SharedProcess, 'ip' | 'listenersOf' | 'beforeRequest' | 'onConfigured'> {
  readonly image: Image;
  readonly argv: readonly string[];
  /** The server's working directory on the host. */
  readonly folder: string;
  readonly source: ConfigSource;
  readonly environment: Omit<ProcessEnvironment, 'nowMs'>;
  /** Whether `daemonize yes` makes start() return 'daemonize' instead of starting the server. */
  readonly mayDetach: boolean;
  /** Whether the server logs that it reads its configuration from standard input. */
  readonly announcesStdin: boolean;
}

export interface HostedServer {
  readonly server: Server;
  /** Resolves with the server's exit code. */
  readonly ended: Promise<number>;
}

export class StandInServerHost {
  readonly clockController: ClockController;
  readonly network: Network;
  readonly #servers = new Map<Server, Promise<number>>();
  /** The pid of the spawned process for each server that is not in a container. */
  readonly #pids = new Map<Server, number>();
  readonly #hazards: HazardDetector | null;
  readonly #ending = new Set<Server>();

  /** @param skippedMs how far the common clock is ahead of real time. */
  constructor(skippedMs: number, hazards: HazardDetector | null) {
    this.#hazards = hazards;
    const clock = new VirtualClock(realNowMs() + skippedMs);
    this.clockController = new ClockController(clock, 'flowing');
    this.clockController.creditRealTime(skippedMs, 0);
    this.network = new Network(clock);
    this.clockController.onShift = (byMs) => this.network.shiftTime(byMs);
  }

  /** Keys and timers keep their remaining time. */
  setDateBack(byMs: number): void {
    for (const { process } of this.#servers.keys())
      if (process.isRunning) for (const db of process.node.keyspace.databases) db.shiftExpiries(-byMs);
    this.clockController.shift(-byMs);
    this.clockController.creditRealTime(-byMs, 0);
  }

  get nowMs(): number {
    this.clockController.sync();
    return this.clockController.clock.nowMs();
  }

  /**
   * Whether a built-in server has shut down, but the redis-server process or container that represents it has
   * not been told yet.
   */
  get isEnding(): boolean {
    return this.#ending.size > 0;
  }

  /** Whether a client waits for something that a server will do by itself, such as the timeout of BLPOP. */
  get isAwaited(): boolean {
    const hasBlocked = ({ process }: Server): boolean => process.isRunning && hasWaitingClient(process.node);
    return (
      [...this.#servers.keys()].some(hasBlocked) && Number.isFinite(this.clockController.clock.nextEventMs)
    );
  }

  /** Maps each listening port to the pid of the redis-server process that the suite has spawned for it. */
  get holders(): Record<string, number> {
    const holders: Record<string, number> = {};
    for (const [{ process }, pid] of this.#pids) {
      if (!process.isRunning) continue;
      const { values } = process.node.config;
      for (const port of [values.port, values['tls-port'], values['cluster-enabled'] ? busPortOf(values) : 0])
        if (port !== 0) holders[port] ??= pid;
    }
    return holders;
  }

  /**
   * Starts a server, and resolves when it accepts connections. If the start fails, it resolves with the exit
   * code, and the server's log has the reason.
   */
  async start(start: StandInServerOptions): Promise<HostedServer | number | 'daemonize'> {
    const { image, argv, source } = start;
    const { clockController, network } = this;
    const { version } = image;
    // Load all server code that is normally loaded on first use. It would otherwise be loaded in the middle
    // of a client's command.
    warmUpFully(version);
    const sentinel = argv.includes('--sentinel')
      ? (await import('../../../server/sentinel/index.js')).sentinelMode
      : undefined;
    const log = new ServerLog({ ...start.environment, nowMs: () => clockController.clock.nowMs() });
    log.isSentinel = sentinel !== undefined;
    const loaded = new Set(sentinel === undefined ? image.modules : []);
    const adapt: ConfigSource['adapt'] = (lines) =>
      source.adapt(lines).flatMap((line) => {
        const module = moduleLoadedBy(line, version);
        if (module !== undefined) loaded.add(module);
        return module === undefined ? line : moduleDirectivesOf(line);
      });
    let server: Server;
    const onExit = (): void => {
      // Count the server's exit as network traffic, because skipping time stops at traffic. It must stop at
      // the exit even if the server has no client and prints nothing.
      clockController.traffic++;
      if (this.#servers.has(server)) this.#ending.add(server);
    };
    clockController.sync();
    if (start.announcesStdin) logReadingStdin(version, log);
    try {
      const config = new ServerConfig(parseCommandLine(argv), start.folder, version, { ...source, adapt });
      if (sentinel !== undefined) config.requireWritableFile();
      const lines = config.read();
      const values = loadConfig(lines, { version, sentinel, modules: [...loaded] }, log);
      if (values.daemonize && start.mayDetach) return 'daemonize';
      start.onConfigured?.(values);
      server = new Server(config, values, version, log, sentinel, [...loaded], {
        ...start,
        clockController,
        network,
        onExit,
      });
      if (sentinel === undefined)
        watchCommands(server.process, values['cluster-enabled'] ? null : this.#hazards);
    } catch (error) {
      if (reportBadConfig(error, version, log)) return 1;
      throw error;
    }
    return await new Promise((resolve, reject) => {
      const ended: Promise<number> = server.run(() => resolve({ server, ended }));
      this.#servers.set(server, ended);
      if (start.listenersOf === undefined) this.#pids.set(server, start.environment.pid);
      ended.then(resolve, reject).finally(() => {
        this.#servers.delete(server);
        this.#pids.delete(server);
        this.#ending.delete(server);
      });
    });
  }

  async close(): Promise<void> {
    for (const server of this.#servers.keys()) server.kill();
    await Promise.allSettled(this.#servers.values());
    this.clockController.stop();
  }
}
