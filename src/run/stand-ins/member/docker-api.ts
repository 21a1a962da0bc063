/** The part of the dockerode package that Testcontainers uses for a container, answered by the launcher. */
import { mkdtempSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { RedisTestClusterError } from '../../../base/error.js';
import { type CallEvent, type ContainerCreateOptions, callLauncher, type LauncherCalls } from './calls.js';

/** The package tar-fs, which Testcontainers depends on. */
export interface Tar {
  extract(folder: string, options: object): Writable;
  pack(folder: string, options: object): Readable;
}

/** Docker gives a container this long to end after SIGTERM. */
const STOP_SECONDS = 10;
const HEALTH_POLL_MS = 100;

/**
 * The combined stdout and stderr of a container process, as Docker streams them. split() separates the two.
 */
class Output extends PassThrough {
  /**
   * A dummy socket. Docker's stream is an HTTP response, whose socket early releases of Testcontainers 10
   * use.
   */
  readonly socket = { unref: (): void => undefined };
  #targets: readonly [stdout: Writable, stderr: Writable] | null = null;

  add({ stdout, stderr }: CallEvent): void {
    const target = this.#targets?.[stdout === undefined ? 1 : 0] ?? this;
    if (target.writable) target.write(Buffer.from(stdout ?? stderr ?? '', 'latin1'));
  }

  split(stdout: Writable, stderr: Writable): void {
    this.#targets = [stdout, stderr];
    this.on('data', (bytes: Buffer) => stdout.write(bytes));
  }
}

export class DockerApi {
  readonly modem = {
    demuxStream: (output: Output, stdout: Writable, stderr: Writable) => output.split(stdout, stderr),
  };
  readonly #folder: string;
  readonly #tar: () => Tar;
  readonly #ids = new Set<unknown>();

  constructor(folder: string, tar: () => Tar) {
    this.#folder = folder;
    this.#tar = tar;
  }

  /** Whether this process has seen the id as that of an emulated container. */
  has(id: unknown): boolean {
    return this.#ids.has(id);
  }

  async createContainer(options: ContainerCreateOptions): Promise<StandInContainer> {
    return this.getContainer(await callLauncher(this.#folder, 'create', options).result);
  }

  getContainer(id: string): StandInContainer {
    this.#ids.add(id);
    return new StandInContainer(id, this.#folder, this.#tar);
  }

  async listContainers({ filters = {} }: { filters?: { label?: string[] } } = {}): Promise<object[]> {
    const ids = await callLauncher(this.#folder, 'find', { labels: filters.label ?? [] }).result;
    return ids.map((id) => ({ Id: id }));
  }

  /** Emulates Docker's event stream for `health_status` only, which Testcontainers 10.13 waits for. */
  getEvents({ filters }: { filters?: { container?: string[]; event?: string[] } } = {}): Promise<Readable> {
    const [id] = filters?.container ?? [];
    if (id === undefined || String(filters?.event) !== 'health_status') return lacks("Docker's events");
    const [container, events] = [this.getContainer(id), new PassThrough()];
    const poll = async (): Promise<void> => {
      while (!events.destroyed) {
        const status: string = Object(await container.inspect()).State.Health?.Status ?? 'starting';
        if (status !== 'starting')
          return void events.end(JSON.stringify({ status: `health_status: ${status}` }));
        await sleep(HEALTH_POLL_MS);
      }
    };
    // A container that has been removed has no more events.
    poll().catch(() => events.end());
    return Promise.resolve(events);
  }
}

class StandInContainer {
  readonly id: string;
  readonly #folder: string;
  readonly #tar: () => Tar;

  constructor(id: string, folder: string, tar: () => Tar) {
    this.id = id;
    this.#folder = folder;
    this.#tar = tar;
  }

  inspect(): Promise<object> {
    return this.#call('inspect', {});
  }

  start(): Promise<null> {
    return this.#call('start', {});
  }

  stop({ t: seconds = STOP_SECONDS }: { t?: number } = {}): Promise<null> {
    return this.#call('stop', { seconds });
  }

  async restart(options?: { t?: number }): Promise<null> {
    await this.stop(options);
    return await this.start();
  }

  kill({ signal = 'SIGKILL' }: { signal?: string } = {}): Promise<null> {
    return this.#call('signal', { signal });
  }

  pause(): Promise<null> {
    return this.#call('pause', { isPaused: true });
  }

  unpause(): Promise<null> {
    return this.#call('pause', { isPaused: false });
  }

  remove(): Promise<null> {
    return this.#call('remove', {});
  }

  async logs({ since = 0, tail = -1, follow = false } = {}): Promise<Readable | Buffer> {
    const output = new Output();
    const request = { id: this.id, sinceMs: since * 1000, tail, follows: follow };
    const { line, result } = callLauncher(this.#folder, 'logs', request, (event) => output.add(event));
    const end = (): void => void output.end();
    result.then(end, end);
    line.keepAlive(!follow);
    output.once('close', () => line.destroy());
    return follow ? output : Buffer.concat(await output.toArray());
  }

  exec(options: Omit<LauncherCalls['exec'][0], 'id'>): Promise<object> {
    let exitCode: number | null = null;
    const start = (): Promise<Readable> => {
      const output = new Output();
      callLauncher(this.#folder, 'exec', { ...options, id: this.id }, (event) =>
        output.add(event),
      ).result.then(
        (code) => {
          exitCode = code;
          output.end();
        },
        (error: Error) => output.destroy(error),
      );
      return Promise.resolve(output);
    };
    return Promise.resolve({
      start,
      inspect: async () => ({ ExitCode: exitCode, Running: exitCode === null }),
    });
  }

  async putArchive(archive: Readable, { path }: { path: string }): Promise<Readable> {
    const source = mkdtempSync(join(this.#folder, 'archive-'));
    try {
      // The files are made readable, because a server in a real container may read files that this user could
      // not.
      await pipeline(archive, this.#tar().extract(source, { readable: true, writable: true, chown: false }));
      await this.#call('copy', { source, target: path });
      return new PassThrough().end();
    } finally {
      rmSync(source, { recursive: true, force: true });
    }
  }

  async getArchive({ path }: { path: string }): Promise<Readable> {
    const real = await this.#call('locate', { path });
    // The stream is wrapped because tar-fs does not use the stream classes of Node.js.
    return Readable.from(this.#tar().pack(dirname(real), { entries: [basename(real)] }), {
      objectMode: false,
    });
  }

  commit(): Promise<never> {
    return lacks('an image to commit');
  }

  attach(): Promise<never> {
    return lacks('a terminal to attach to');
  }

  stats(): Promise<never> {
    return lacks("Docker's statistics");
  }

  #call<Name extends keyof LauncherCalls>(
    name: Name,
    request: Omit<LauncherCalls[Name][0], 'id'>,
  ): Promise<LauncherCalls[Name][1]> {
    return callLauncher(this.#folder, name, { ...request, id: this.id } as LauncherCalls[Name][0]).result;
  }
}

function lacks(what: string): Promise<never> {
  const message = `The stand-in for this container does not have ${what}. For a real container, use redis-test-cluster run --no-stand-ins.`;
  return Promise.reject(new RedisTestClusterError('UNSUPPORTED', message));
}
