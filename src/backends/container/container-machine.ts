/**
 * Servers in a container, by the package testcontainers: all of a cluster are in one, so that they reach each other at the
 * addresses that they announce, and so does everybody outside, as its ports are mapped one to one.
 * https://node.testcontainers.org/features/containers/
 */
import { RedisTestClusterError } from '../../base/error.js';
import { choosePort, giveBackPort } from '../../io/port-range.js';
import type { RedisVersion } from '../../releases/releases.js';
import { releaseOfText } from '../process/engine.js';
import type { InnerPorts, Machine, ServerPlan } from '../process/machine.js';
import { ServerGuard } from '../process/server-guard.js';
import type { ServerRunner } from '../process/server-runner.js';
import { ContainerServer } from './container-server.js';

/** What is used of a container that runs. */
export interface StartedContainer {
  exec(command: string[]): Promise<{ readonly output: string; readonly exitCode: number }>;
  /** @param options `timeout`: ms in which it may end; without it nobody waits for that. */
  stop(options: { readonly timeout: number }): Promise<unknown>;
}

/** What is used of one that is about to. */
interface Container {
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
const END_MS = 10_000;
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

  async begin(): Promise<void> {
    const { GenericContainer, Wait } = await testcontainers();
    for (let index = 0; index < this.#servers + SPARE_SERVERS; index++)
      this.#ports.push({ port: await choosePort(1), busPort: await choosePort(1) });
    const user = process.getuid === undefined ? null : `${process.getuid()}:${process.getgid?.() ?? 0}`;
    const container = new GenericContainer(this.#image)
      .withEntrypoint(['sh', '-c'])
      .withCommand([IDLE])
      .withExposedPorts(...this.#ports.map(({ port }) => ({ container: port, host: port })))
      // At the same path inside, so that its files are those of this machine.
      .withBindMounts([{ source: this.directory, target: this.directory, mode: 'rw' }])
      .withWaitStrategy(Wait.forLogMessage('ready') as never);
    try {
      this.#container = await (user === null ? container : container.withUser(user)).start();
    } catch (error) {
      throw failed(`the container of ${this.#image} does not start: ${(error as Error).message}`, error);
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
        `a container has room for ${SPARE_SERVERS} nodes more than it began with, as its ports are fixed`,
      ),
    );
  }

  runnerOf(plan: ServerPlan): ServerRunner {
    return new ContainerServer(plan, SERVER, (script) => this.run(script));
  }

  /** @returns what it printed. @throws RedisTestClusterError when it failed. */
  async run(script: string): Promise<string> {
    const container = this.#container;
    if (container === null) throw failed('the container does not run');
    const { output, exitCode } = await container.exec(['sh', '-c', script]);
    if (exitCode !== 0) throw failed(`in the container: ${output.trim() || `exit code ${exitCode}`}`);
    return output;
  }

  async end(): Promise<void> {
    await this.#container?.stop({ timeout: END_MS });
    this.#container = null;
    await this.#guard.end();
    const ports = this.#ports.splice(0).flatMap(({ port, busPort }) => [port, busPort]);
    await Promise.all(ports.map((port) => giveBackPort(port)));
  }
}

async function testcontainers(): Promise<Testcontainers> {
  // Not known to the compiler: who wants containers installs it.
  const name = 'testcontainers';
  try {
    const found = (await import(name)) as Testcontainers & { readonly default?: Testcontainers };
    return found.default?.GenericContainer === undefined ? found : found.default;
  } catch (error) {
    throw failed(
      'an image as engine needs the package testcontainers: npm install --save-dev testcontainers',
      error,
    );
  }
}

function failed(message: string, cause?: unknown): RedisTestClusterError {
  return new RedisTestClusterError('START_FAILED', `startCluster(): ${message}`, { cause });
}
