/** A server in a container, started and ended by commands there. */
import { join } from 'node:path';
import { LogFile } from '../process/log-file.js';
import type { ServerPlan } from '../process/machine.js';
import type { Place } from '../process/place.js';
import type { RunnerEvents, ServerRunner } from '../process/server-runner.js';
import { prepareLoading } from '../process/slow-loading.js';

const CONFIG_FILE = 'server.conf';
const PID_FILE = 'server.pid';
/** Real time in which it has to serve. */
const PATIENCE_MS = 10_000;

export class ContainerServer implements ServerRunner {
  readonly bus = null;
  readonly patienceMs = PATIENCE_MS;
  readonly #plan: ServerPlan;
  readonly #program: string;
  readonly #run: (script: string) => Promise<string>;
  readonly #log: LogFile;

  /** @param program that is the server, as a shell finds it. @param run a script in the container. */
  constructor(plan: ServerPlan, program: string, run: (script: string) => Promise<string>) {
    this.#plan = plan;
    this.#program = program;
    this.#run = run;
    this.#log = new LogFile(join(plan.disk.path, 'server.log'));
  }

  get place(): Place {
    return this.#plan.place;
  }

  identity(): Uint8Array {
    return this.#plan.disk.load('nodes.conf');
  }

  async start(events: RunnerEvents, loadingMs: number): Promise<void> {
    const { disk, configuration } = this.#plan;
    const files = `pidfile ${this.#pidFile}\nlogfile ${this.#log.path}\n`;
    disk.save(CONFIG_FILE, prepareLoading(disk, `${configuration}${files}`, loadingMs));
    this.#log.follow((line) => events.onLine(line));
    await this.#run(`cd '${disk.path}' && ${this.#program} ${CONFIG_FILE} --daemonize yes`);
  }

  problem(): null {
    return null;
  }

  pause(): Promise<void> {
    return this.#signal('STOP');
  }

  resume(): Promise<void> {
    return this.#signal('CONT');
  }

  async end(): Promise<void> {
    const script = `pid=$(cat '${this.#pidFile}'); kill -KILL $pid
      for look in 1 2 3 4 5 6 7 8 9 10; do kill -0 $pid || exit 0; sleep 0.05; done`;
    // It may have ended by itself. Its port has to be free when it is started again.
    await this.#run(script).catch(() => undefined);
    this.#log.leave();
  }

  get #pidFile(): string {
    return join(this.#plan.disk.path, PID_FILE);
  }

  async #signal(name: string): Promise<void> {
    await this.#run(`kill -${name} "$(cat '${this.#pidFile}')"`);
  }
}
