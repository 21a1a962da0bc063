/**
 * Runs servers in a container, with the package testcontainers. All servers of a cluster share one container, and its ports
 * are mapped one to one, so the addresses that they announce work both inside and outside.
 * https://node.testcontainers.org/features/containers/
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RedisTestClusterError } from '../../../base/error.js';
import { idleScript, PRINT_VERSION } from '../../../shell/container-scripts.js';
import { type EngineRelease, releaseOfVersionOutput } from '../process/engine.js';
import { Machine, type ServerPorts } from '../process/machine.js';
import type { ServerDisk } from '../process/server-disk.js';
import { ContainerServer, MOUNT_PATH } from './container-server.js';
import { PortPool, SPARE_SERVERS } from './port-pool.js';
import { askForRealContainer } from './real-container.js';

/** The parts of testcontainers' API that are used here. */
export interface StartedContainer {
  exec(command: string[]): Promise<{ readonly output: string; readonly exitCode: number }>;
  /** `timeout` is in seconds in testcontainers 10, and in milliseconds from 11 on. */
  stop(options: { readonly timeout: number }): Promise<unknown>;
}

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

interface Testcontainers {
  readonly GenericContainer: new (image: string) => Container;
  readonly Wait: { forLogMessage(message: string): unknown };
}

/**
 * The container runs while this file is in the cluster's directory. The guard deletes that directory when this
 * process has ended, even by SIGKILL, but not while it is paused in a debugger.
 */
const KEEP_RUNNING = 'keep-running';
export const LOOPBACK = '127.0.0.1';

export class ContainerMachine extends Machine {
  readonly #image: string;
  readonly #servers: number;
  readonly #pool = new PortPool();
  #container: StartedContainer | null = null;

  /** @param servers the number of servers at the start. */
  constructor(image: string, servers: number) {
    super();
    this.#image = image;
    this.#servers = servers;
  }

  async begin(): Promise<EngineRelease> {
    const { GenericContainer, Wait } = await testcontainers();
    while (this.#pool.all.length < this.#servers + SPARE_SERVERS) this.#pool.add(await super.takePorts());
    writeFileSync(join(this.guard.directory, KEEP_RUNNING), '');
    const user = process.getuid === undefined ? null : `${process.getuid()}:${process.getgid?.() ?? 0}`;
    const container = new GenericContainer(this.#image)
      .withEntrypoint(['sh', '-c'])
      .withCommand([idleScript(`${MOUNT_PATH}/${KEEP_RUNNING}`)])
      .withExposedPorts(...this.#pool.all.map(({ port }) => ({ container: port, host: port })))
      .withBindMounts([{ source: this.guard.directory, target: MOUNT_PATH, mode: 'rw' }])
      .withWaitStrategy(Wait.forLogMessage('ready') as never);
    bindToLoopback(container);
    askForRealContainer(container);
    try {
      this.#container = await (user === null ? container : container.withUser(user)).start();
    } catch (error) {
      throw failed(`the container of ${this.#image} did not start: ${(error as Error).message}`, error);
    }
    return releaseOfVersionOutput(this.#image, await this.#run(PRINT_VERSION));
  }

  override takePorts(): Promise<ServerPorts> {
    return Promise.resolve().then(() => this.#pool.take());
  }

  override keepOnlyPorts(ports: readonly number[]): void {
    this.#pool.keepOnly(ports);
  }

  runnerOf(disk: ServerDisk, { port }: ServerPorts): ContainerServer {
    return new ContainerServer(
      disk,
      (script) => this.#run(script),
      () => this.#pool.occupy(port),
    );
  }

  /**
   * Runs a shell script in the container, and returns its output.
   * @throws RedisTestClusterError if the script fails.
   */
  async #run(script: string): Promise<string> {
    const container = this.#container;
    if (container === null) throw failed('the container is not running');
    const { output, exitCode } = await container.exec(['sh', '-c', script]);
    if (exitCode !== 0) throw failed(`in the container: ${output.trim() || `exit code ${exitCode}`}`);
    return output;
  }

  override async end(): Promise<void> {
    const container = this.#container;
    this.#container = null;
    try {
      // The servers are gone, so no grace period is needed. 0 works whether the unit is seconds or
      // milliseconds.
      await container?.stop({ timeout: 0 });
    } finally {
      await super.end();
    }
  }
}

/**
 * Publishes the container's ports on loopback only. The servers have no password and allow DEBUG, so they
 * must not be reachable from the network.
 */
function bindToLoopback({ hostConfig }: Container): void {
  const bindings = Object.values(hostConfig?.PortBindings ?? {}).flat();
  if (bindings.length === 0)
    throw failed(
      'cannot restrict the ports to loopback with this version of testcontainers. Use version 10, 11 or 12.',
    );
  for (const binding of bindings) binding['HostIp'] = LOOPBACK;
}

async function testcontainers(): Promise<Testcontainers> {
  // The package is an optional peer dependency, so the compiler must not resolve it.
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
