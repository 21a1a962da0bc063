/**
 * Servers in a container, by the package testcontainers: all of a cluster are in one, so that they reach each other at the
 * addresses that they announce, and so does everybody outside, as its ports are mapped one to one.
 * https://node.testcontainers.org/features/containers/
 */
import { RedisTestClusterError } from '../../base/error.js';
import { choosePort, giveBackPort } from '../../io/port-range.js';
import type { RedisVersion } from '../../releases/releases.js';
import { releaseOfText } from '../process/engine.js';
import type { InnerPorts, Machine } from '../process/machine.js';
import { ServerGuard } from '../process/server-guard.js';
import type { ServerPlan, ServerRunner } from '../process/server-runner.js';
import { ContainerServer, MOUNT } from './container-server.js';

/** What is used of a container that runs. */
export interface StartedContainer {
  exec(command: string[]): Promise<{ readonly output: string; readonly exitCode: number }>;
  /** `timeout` is in seconds in testcontainers 10, and in milliseconds from 11 on. */
  stop(options: { readonly timeout: number }): Promise<unknown>;
}

/** What is used of one that is about to. */
interface Container {
  /** Docker's HostConfig, which the package exposes to subclasses. It has no method for the address of a binding. */
  readonly hostConfig?: { readonly PortBindings?: Record<string, Record<string, string>[]> };
  withEntrypoint(entrypoint: string[]): this;
  withCommand(command: string[]): this;
  withUser(user: string): this;
  withExposedPorts(...ports: { container: number; host: number }[]): this;
  withBindMounts(mounts: { source: string; target: string; mode: 'rw' }[]): this;
  withWaitStrategy(strategy: never): this;
  start(): Promise<StartedContainer>;
}

/** What is used of the package. */
export interface Testcontainers {
  readonly GenericContainer: new (image: string) => Container;
  readonly Wait: { forLogMessage(message: string): unknown };
}

/** Mappings cannot be added later: for nodes that join. */
const SPARE_SERVERS = 4;
/** It stays until it is ended, and says so. */
const IDLE = 'trap exit TERM; echo ready; while :; do sleep 3600 & wait $!; done';
const LOOPBACK = '127.0.0.1';
/** Images have one or both of them. */
const SERVER = '$(command -v valkey-server || command -v redis-server)';

export class ContainerMachine implements Machine {
  readonly reachesUs = false;
  readonly #image: string;
  readonly #servers: number;
  readonly #guard = new ServerGuard();
  readonly #ports: InnerPorts[] = [];
  #taken = 0;
  #container: StartedContainer | null = null;

  /** @param servers how many there are to be at the start. */
  constructor(image: string, servers: number) {
    this.#image = image;
    this.#servers = servers;
  }

  get directory(): string {
    return this.#guard.directory;
  }

  /** What comes by a mapped port comes from elsewhere. */
  bindOf(): string {
    return '0.0.0.0';
  }

  /** A server is started in its folder, whose path differs inside the container. */
  directoryOf(): string {
    return '.';
  }

  hostOf(): string {
    return LOOPBACK;
  }

  async begin(): Promise<void> {
    const { GenericContainer, Wait } = await testcontainers();
    for (let index = 0; index < this.#servers + SPARE_SERVERS; index++)
      this.#ports.push({ port: await choosePort(1), busPort: await choosePort(1) });
    const user = process.getuid === undefined ? null : `${process.getuid()}:${process.getgid?.() ?? 0}`;
    const container = new GenericContainer(this.#image)
      .withEntrypoint(['sh', '-c'])
      .withCommand([IDLE])
      .withExposedPorts(...this.#ports.map(({ port }) => ({ container: port, host: port })))
      .withBindMounts([{ source: this.directory, target: MOUNT, mode: 'rw' }])
      .withWaitStrategy(Wait.forLogMessage('ready') as never);
    bindToLoopback(container);
    try {
      this.#container = await (user === null ? container : container.withUser(user)).start();
    } catch (error) {
      throw failed(`the container of ${this.#image} did not start: ${(error as Error).message}`, error);
    }
  }

  async release(): Promise<RedisVersion> {
    return releaseOfText(this.#image, await this.run(`${SERVER} --version`));
  }

  takePorts(): Promise<InnerPorts> {
    const ports = this.#ports[this.#taken++];
    if (ports !== undefined) return Promise.resolve(ports);
    return Promise.reject(
      failed(
        `at most ${SPARE_SERVERS} nodes can be added to a container, because its ports are fixed at the start`,
      ),
    );
  }

  runnerOf(plan: ServerPlan): ServerRunner {
    return new ContainerServer(plan, SERVER, (script) => this.run(script));
  }

  /** @returns what it printed. @throws RedisTestClusterError when it failed. */
  async run(script: string): Promise<string> {
    const container = this.#container;
    if (container === null) throw failed('the container is not running');
    const { output, exitCode } = await container.exec(['sh', '-c', script]);
    if (exitCode !== 0) throw failed(`in the container: ${output.trim() || `exit code ${exitCode}`}`);
    return output;
  }

  async end(): Promise<void> {
    const container = this.#container;
    this.#container = null;
    try {
      // The servers are gone, so there is nothing to wait for, and 0 means the same in either unit.
      await container?.stop({ timeout: 0 });
    } finally {
      await this.#guard.end();
    }
    const ports = this.#ports.splice(0).flatMap(({ port, busPort }) => [port, busPort]);
    await Promise.all(ports.map((port) => giveBackPort(port)));
  }
}

/** The servers have no password and allow DEBUG, so they must not be reachable from the network. */
function bindToLoopback({ hostConfig }: Container): void {
  const bindings = Object.values(hostConfig?.PortBindings ?? {}).flat();
  if (bindings.length === 0)
    throw failed(
      'cannot restrict the ports to loopback with this version of testcontainers. Use version 10, 11 or 12.',
    );
  for (const binding of bindings) binding['HostIp'] = LOOPBACK;
}

async function testcontainers(): Promise<Testcontainers> {
  // Not known to the compiler: who wants containers installs it.
  const name = 'testcontainers';
  try {
    const found = (await import(name)) as Testcontainers & { readonly default?: Testcontainers };
    return found.default?.GenericContainer === undefined ? found : found.default;
  } catch (error) {
    const { message } = error as Error;
    throw failed(
      /Cannot find (?:package|module) ['"]testcontainers['"]/.test(message)
        ? 'a container engine needs the package testcontainers: npm install --save-dev testcontainers'
        : `testcontainers is installed but failed to load: ${message}`,
      error,
    );
  }
}

function failed(message: string, cause?: unknown): RedisTestClusterError {
  return new RedisTestClusterError('START_FAILED', message, { cause });
}
