/** A server in a container, started and ended by commands there. */
import { basename, join } from 'node:path';
import { LogFile } from '../process/log-file.js';
import type { Place } from '../process/place.js';
import {
  CONFIG_FILE,
  PID_FILE,
  type RunnerEvents,
  type ServerPlan,
  type ServerRunner,
} from '../process/server-runner.js';
import { prepareLoading } from '../process/slow-loading.js';

/** Where the container sees the cluster's directory. */
export const MOUNT = '/mnt/redis-test-cluster';
const LOG_FILE = 'server.log';
/**
 * Collects the modules that the entrypoints of redis:8 and valkey-bundle load, unless the configuration has them already.
 * The entrypoints themselves would change the user and the owner of the mounted files.
 */
const FIND_MODULES = `for module in /usr/local/lib/redis/modules/*.so /usr/lib/valkey/*.so; do
  if [ -s "$module" ] && ! grep -qF "$module" ${CONFIG_FILE}; then set -- "$@" --loadmodule "$module"; fi
done`;
/** Real time in which it has to serve. */
const PATIENCE_MS = 10_000;

export class ContainerServer implements ServerRunner {
  readonly bus = null;
  readonly patienceMs = PATIENCE_MS;
  readonly startLimitMs = PATIENCE_MS;
  readonly #plan: ServerPlan;
  readonly #program: string;
  readonly #run: (script: string) => Promise<string>;
  readonly #log: LogFile;

  /** @param program that is the server, as a shell finds it. @param run a script in the container. */
  constructor(plan: ServerPlan, program: string, run: (script: string) => Promise<string>) {
    this.#plan = plan;
    this.#program = program;
    this.#run = run;
    this.#log = new LogFile(join(plan.disk.path, LOG_FILE));
  }

  get place(): Place {
    return this.#plan.place;
  }

  identity(): Uint8Array {
    return this.#plan.disk.load('nodes.conf');
  }

  async start(events: RunnerEvents, loadingMs: number): Promise<void> {
    const { disk, configuration } = this.#plan;
    const files = `pidfile ${PID_FILE}\nlogfile ${LOG_FILE}\n`;
    disk.save(CONFIG_FILE, prepareLoading(disk, `${configuration()}${files}`, loadingMs));
    this.#log.follow((line) => events.onLine(line));
    await this.#run(
      `cd '${this.#folder}' && ${FIND_MODULES} && ${this.#program} ${CONFIG_FILE} --daemonize yes "$@"`,
    );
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
    const script = `pid=$(cat '${this.#pidFile}'); rm -f '${this.#pidFile}'; kill -KILL $pid
      for look in 1 2 3 4 5 6 7 8 9 10; do kill -0 $pid || exit 0; sleep 0.05; done`;
    // It may have ended by itself. Its port has to be free when it is started again.
    await this.#run(script).catch(() => undefined);
    this.#log.leave();
  }

  get #pidFile(): string {
    return `${this.#folder}/${PID_FILE}`;
  }

  get #folder(): string {
    return `${MOUNT}/${basename(this.#plan.disk.path)}`;
  }

  async #signal(name: string): Promise<void> {
    await this.#run(`kill -${name} "$(cat '${this.#pidFile}')"`);
  }
}
