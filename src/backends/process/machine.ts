/** Where the servers of a cluster run: on this machine, or in a container. */

import { choosePort, giveBackPort } from '../../io/port-range.js';
import type { RedisVersion } from '../../releases/releases.js';
import { type Program, releaseOfEngine } from './engine.js';
import { LocalServer } from './local-server.js';
import type { ServerDisk } from './server-disk.js';
import { ServerGuard } from './server-guard.js';
import type { ServerPlan, ServerRunner } from './server-runner.js';

export interface InnerPorts {
  readonly port: number;
  readonly busPort: number;
}

export interface Machine {
  /** Has a folder for each server; gone at the end. */
  readonly directory: string;
  /** Its servers can reach this process, so that what they tell each other goes through proxies. */
  readonly reachesUs: boolean;
  /** Address that its servers listen on. */
  bindOf(host: string): string;
  /** The address at which its servers are reached, if it is not the one for clients. */
  hostOf?(): string;
  /** How a server's configuration refers to its folder. */
  directoryOf(disk: ServerDisk): string;
  begin(): Promise<void>;
  release(): Promise<RedisVersion>;
  /** Ports for one more server. */
  takePorts(host: string): Promise<InnerPorts>;
  runnerOf(plan: ServerPlan): ServerRunner;
  /** Nothing of it is left when it resolves. */
  end(): Promise<void>;
}

export class LocalMachine implements Machine {
  readonly reachesUs = true;
  readonly #engine: Program;
  readonly #guard = new ServerGuard();
  readonly #ports: number[] = [];

  constructor(engine: Program) {
    this.#engine = engine;
  }

  get directory(): string {
    return this.#guard.directory;
  }

  bindOf(host: string): string {
    return host;
  }

  directoryOf({ path }: ServerDisk): string {
    return path;
  }

  begin(): Promise<void> {
    return Promise.resolve();
  }

  release(): Promise<RedisVersion> {
    return releaseOfEngine(this.#engine);
  }

  async takePorts(host: string): Promise<InnerPorts> {
    const port = await choosePort(1, host);
    const busPort = await choosePort(1, host);
    this.#ports.push(port, busPort);
    return { port, busPort };
  }

  runnerOf(plan: ServerPlan): ServerRunner {
    return new LocalServer({ ...plan, engine: this.#engine, guard: this.#guard });
  }

  async end(): Promise<void> {
    await this.#guard.end();
    await Promise.all(this.#ports.splice(0).map((port) => giveBackPort(port)));
  }
}
