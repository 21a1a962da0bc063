/** The stand-in for one container: its published ports, its files, its log, and the server that its command starts. */

import { createServer, type Server as Listener } from 'node:net';
import { posix } from 'node:path';
import { describeValue } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { releaseHeldPort } from '../../../interception/addresses/own-servers.js';
import { startRealTimer } from '../../../runtime/natives.js';
import type { ConfigLine } from '../../../server/config/config.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { onListening } from '../../../server/io/listening.js';
import { strerror } from '../../../server/io/strerror.js';
import { protectedModeError } from '../../../server/redis-server/listeners.js';
import { fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import type { StdioStreams } from '../../../shell/tools.js';
import type { Image } from '../images/image.js';
import { type ContainerStart, DATA_FOLDER, serverCommandOf } from '../images/server-command.js';
import { defaultProtectedMode } from '../images/server-mistakes.js';
import type { ContainerCreateOptions, LauncherCalls } from '../member/calls.js';
import { containerStartOf, healthCheckOf, parseEnvPairs } from './container-check.js';
import { containerConnector } from './container-connector.js';
import type { ContainerDisk } from './container-disk.js';
import { execInContainer } from './container-exec.js';
import { ContainerListeners } from './container-listeners.js';
import { ContainerLog } from './container-log.js';
import type { HostedServer, StandInServerHost } from './host.js';

export interface StandInContainerOptions {
  readonly id: string;
  readonly ip: string;
  readonly image: Image;
  readonly options: ContainerCreateOptions;
  readonly disk: ContainerDisk;
  readonly host: StandInServerHost;
  /** Called when a published host port opens or closes. `inner` is the container port that it maps to. */
  onPort(port: number, inner: number, isOpen: boolean): void;
  notice(text: string): void;
}

/** Matches the directives whose value is a path, which must be resolved within the container. */
const FILE = /^(aclfile|logfile|pidfile|cluster-config-file|tls-.*-(file|dir))$/;
const FOR_LOCAL_CLIENTS = [
  'enable-debug-command',
  'enable-module-command',
  'enable-protected-configs',
] as const;
/** The port of RedisInsight in the image redis/redis-stack. */
const INSIGHT_PORT = 8001;
const NEVER = '0001-01-01T00:00:00Z';
/** Docker's defaults for a health check. */
const HEALTH = { intervalMs: 30_000, retries: 3 };
const SILENT: StdioStreams = { stdin: '', isTty: false, print: () => undefined, printError: () => undefined };

export class StandInContainer {
  readonly parts: StandInContainerOptions;
  readonly log = new ContainerLog();
  /** Resolves when the container is not running. */
  ended: Promise<unknown> = Promise.resolve();
  readonly #start: ContainerStart;
  /**
   * The published host ports, keyed by container ports such as `6379/tcp`. They stay the same after a
   * restart.
   */
  readonly #ports = new Map<string, number>();
  #hosted: HostedServer | null = null;
  /**
   * Whether pause() has frozen the whole container. SIGSTOP freezes only the server, so exec() still works.
   */
  #isPaused = false;
  #listeners: ContainerListeners | null = null;
  #state = { ExitCode: 0, StartedAt: NEVER, FinishedAt: NEVER };

  constructor(parts: StandInContainerOptions) {
    this.parts = parts;
    this.#start = containerStartOf(parts.image, parts.options);
    for (const [key, [binding]] of Object.entries(parts.options.HostConfig.PortBindings ?? {}))
      this.#ports.set(key.includes('/') ? key : `${key}/tcp`, Number(binding?.HostPort ?? 0));
  }

  get name(): string {
    return this.parts.options.name ?? `stand-in-${this.parts.id.slice(0, 12)}`;
  }

  async start(): Promise<void> {
    if (this.#hosted !== null) return;
    const { disk, host, image, ip, options } = this.parts;
    for (const path of Object.keys(options.HostConfig.Tmpfs ?? {})) if (this.#hasRun) disk.clear(path);
    disk.makeFolder(this.#start.folder || DATA_FOLDER);
    const command = await serverCommandOf(this.#start, disk);
    const { argv, folder, startup } = command;
    const close = await this.#publish();
    // The start time must be later than the previous run's last log line, because logs are read from that
    // time on.
    const lastMs = Date.parse(this.#state.FinishedAt);
    while (host.nowMs <= lastMs) await new Promise<void>((wake) => void startRealTimer(1, wake));
    this.#state = { ...this.#state, ExitCode: 0, StartedAt: new Date(host.nowMs).toISOString() };
    const { clock } = host.clockController;
    const started = await host.start({
      image: startup.hasModules ? image : { ...image, modules: [] },
      ...{ argv, ip, folder: disk.folderAt(folder), mayDetach: false },
      announcesStdin: argv[0] === '-' || argv.at(-1) === '-',
      source: {
        stdin: startup.stdin,
        pathOf: (path) => disk.realPathOf(posix.resolve(folder, path)),
        adapt: (lines) => [defaultProtectedMode(image, command), ...this.#adapt(lines, folder)],
      },
      environment: {
        ...{ pid: 1, hasArguments: argv.length > 0, isTty: false },
        print: (stdout) => this.log.add(clock.nowMs(), { stdout }),
        printError: (stderr) => this.log.add(clock.nowMs(), { stderr }),
      },
      listenersOf: (process, tls) => {
        // The container's synthetic IP address is reserved, so that other containers never dial it on the
        // real network.
        host.network.reserve(ip, process.options.port, process.name);
        process.outside &&= containerConnector(process.outside);
        // Check each new client against `protected-mode`. Images older than Redis 7 have a different rule:
        // any `bind` directive turns the mode off. They are checked only once, when the container starts.
        const refusal = () => (image.older === undefined ? protectedModeError(process) : null);
        this.#listeners = new ContainerListeners(host.clockController, process, tls, refusal);
        return this.#listeners;
      },
    });
    const onEnd = (code: number): void => {
      this.#hosted = null;
      this.#isPaused = false;
      this.#state = { ...this.#state, ExitCode: code, FinishedAt: new Date(host.nowMs).toISOString() };
      close();
    };
    if (typeof started !== 'object') {
      onEnd(Number(started));
      const last = this.log.since(0, 1).map(({ stdout, stderr }) => (stdout ?? stderr ?? '').trim());
      const cause = fromByteString(last.join('')).split('\n').slice(-2).join(' ');
      this.parts.notice(`The server of ${describeValue(options.Image)} has not started: ${cause}`);
      return;
    }
    this.#hosted = started;
    this.ended = started.ended.then(onEnd);
    for (const name of FOR_LOCAL_CLIENTS)
      if (started.server.process.node.config.values[name] === 'local')
        this.parts.notice(
          `On the stand-in for ${describeValue(options.Image)}, '${name} local' admits every client. Under Docker it admits only exec().`,
        );
    for (const key of this.#ports.keys())
      if (this.#listeners?.at(Number.parseInt(key, 10)) === undefined)
        this.parts.notice(
          `Nothing answers at port ${key} of ${describeValue(options.Image)}. A stand-in has only the server.`,
        );
  }

  /** Stops the container with SIGTERM, and kills it after `seconds`. */
  async stop(seconds: number): Promise<void> {
    const server = this.#hosted?.server;
    if (server === undefined) return;
    if (seconds === 0) server.kill();
    else {
      if (this.#isPaused) this.setPaused(false);
      server.onSignal('SIGTERM');
    }
    const timer = seconds > 0 ? startRealTimer(Math.min(seconds, 86_400) * 1000, () => server.kill()) : null;
    await this.ended;
    timer?.cancel();
  }

  async signal(given: string): Promise<void> {
    const { server } = this.#running;
    const name = given.toUpperCase().replace(/^SIG/, '');
    if (name === 'TERM' || name === 'INT') server.onSignal(`SIG${name}`);
    else if (name === 'STOP' || name === 'CONT') server.setPaused(name === 'STOP');
    else if (name === 'KILL' || name === '9') await this.stop(0);
    else
      throw new RedisTestClusterError(
        'UNSUPPORTED',
        `A stand-in takes SIGTERM, SIGINT, SIGKILL, SIGSTOP and SIGCONT, not ${describeValue(given)}.`,
      );
  }

  setPaused(isPaused: boolean): void {
    const { server } = this.#running;
    if (isPaused === this.#isPaused)
      throw new RedisTestClusterError(
        'INVALID_ARGUMENT',
        `Container ${this.parts.id} is ${isPaused ? 'already' : 'not'} paused`,
      );
    this.#isPaused = isPaused;
    server.setPaused(isPaused);
  }

  exec(
    { Cmd = [], Env, WorkingDir }: Omit<LauncherCalls['exec'][0], 'id'>,
    streams: StdioStreams,
  ): Promise<number> {
    const { disk, host, image, ip } = this.parts;
    const { process } = this.#running.server;
    if (this.#isPaused)
      throw new RedisTestClusterError(
        'STOPPED',
        `Container ${this.parts.id} is paused, unpause the container before exec`,
      );
    const names = ['localhost', '127.0.0.1', '::1', '0.0.0.0', ip, this.#hostname];
    const variables = [...this.#start.variables, ...parseEnvPairs(Env)];
    const context = {
      start: { ...this.#start, variables, folder: WorkingDir ?? this.#start.folder },
      files: disk,
      clockController: host.clockController,
      listensAt: (port: number) =>
        this.#listeners?.at(port) !== undefined || (image.hasInsight === true && port === INSIGHT_PORT),
      serverAt: (name: string, port: number) =>
        names.includes(name) && process.isRunning && process.node.config.values.port === port
          ? process
          : undefined,
    };
    return execInContainer(context, Cmd, streams);
  }

  /** Returns the container's state in the format of `docker inspect`. */
  async inspect(): Promise<object> {
    const { id, ip, options } = this.parts;
    const { HostConfig, name: _, ...config } = options;
    const health = await this.#health();
    const [isRunning, isPaused] = [this.#hosted !== null, this.#isPaused];
    const status = isPaused ? 'paused' : isRunning ? 'running' : this.#hasRun ? 'exited' : 'created';
    const bindings = [...this.#ports].map(([key, port]) => [
      key,
      [{ HostIp: '127.0.0.1', HostPort: `${port}` }],
    ]);
    return {
      Id: id,
      Name: `/${this.name}`,
      Config: { Labels: {}, ...config, Hostname: this.#hostname },
      HostConfig,
      State: { ...this.#state, Status: status, Running: isRunning, Paused: isPaused, Health: health },
      NetworkSettings: {
        Ports: Object.fromEntries(bindings),
        Networks: { bridge: { NetworkID: 'bridge', IPAddress: ip } },
      },
    };
  }

  get #hostname(): string {
    return this.parts.options.Hostname ?? this.parts.id.slice(0, 12);
  }

  get #hasRun(): boolean {
    return this.#state.StartedAt !== NEVER;
  }

  get #running(): HostedServer {
    if (this.#hosted !== null) return this.#hosted;
    throw new RedisTestClusterError('STOPPED', `Container ${this.parts.id} is not running`);
  }

  /**
   * Runs the health check on demand. A failure counts as `unhealthy` once Docker would have used up its
   * retries.
   */
  async #health(): Promise<{ Status: string } | undefined> {
    const { host, options } = this.parts;
    const Cmd = healthCheckOf(options);
    if (Cmd.length === 0) return undefined;
    if (this.#isPaused || this.#hosted?.server.process.state !== 'running') return { Status: 'unhealthy' };
    if ((await this.exec({ Cmd }, SILENT)) === 0) return { Status: 'healthy' };
    const { Interval = 0, Retries = 0, StartPeriod = 0 } = options.Healthcheck ?? {};
    const limitMs = StartPeriod / 1e6 + (Interval / 1e6 || HEALTH.intervalMs) * (Retries || HEALTH.retries);
    return { Status: host.nowMs - Date.parse(this.#state.StartedAt) < limitMs ? 'starting' : 'unhealthy' };
  }

  /** Opens the container's published ports on the host, and returns a function that closes them. */
  async #publish(): Promise<() => void> {
    const closers: (() => void)[] = [];
    const close = (): void => {
      for (const one of closers) one();
    };
    for (const [key, wanted] of this.#ports) {
      const inner = Number.parseInt(key, 10);
      const listener: Listener = createServer({ noDelay: true }, (socket) =>
        this.#listeners?.adopt(inner, socket),
      );
      releaseHeldPort(wanted);
      await onListening(listener.unref(), { host: '127.0.0.1', port: wanted }).catch((cause: unknown) => {
        close();
        const message = `Bind for 127.0.0.1:${wanted} failed: ${strerror(cause)}. Stop what has that port, or let Testcontainers choose one.`;
        throw new RedisTestClusterError('START_FAILED', message, { cause });
      });
      const { port } = listener.address() as { port: number };
      this.#ports.set(key, port);
      this.parts.onPort(port, inner, true);
      closers.push(
        () => listener.close(),
        () => this.parts.onPort(port, inner, false),
      );
    }
    return close;
  }

  /** Rewrites the paths in a configuration, so that the server's files stay in the container's folder. */
  #adapt(lines: readonly ConfigLine[], folder: string): ConfigLine[] {
    const { disk, image } = this.parts;
    let present = folder || DATA_FOLDER;
    return lines
      .filter(({ name }) => name !== 'syslog-enabled')
      .map((line) => {
        const given = fromByteString(line.args[0] ?? '');
        const needsFile = line.name === 'loadmodule' && image.modules.length === 0;
        if (needsFile && disk.read(posix.resolve(present, given)) === null)
          throw new ConfigError(`Can't load module from ${line.args[0]}: the container has no such file`);
        if (line.args.length !== 1 || given === '' || !(line.name === 'dir' || FILE.test(line.name)))
          return line;
        if (line.name === 'logfile' && /^\/dev\/std(out|err)$/.test(given)) return { ...line, args: [''] };
        const path = posix.resolve(present, given);
        if (line.name === 'dir') present = path;
        else if (!/^\/|\.\./.test(given)) return line;
        const needed = line.name === 'dir' ? path : posix.dirname(path);
        if (disk.hasFolder(needed)) disk.folderAt(needed);
        return { ...line, args: [toByteString(disk.realPathOf(path))] };
      });
  }
}
