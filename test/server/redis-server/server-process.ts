/** Servers of ours as processes of their own, started from compiled files, in directories of their own. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cachedBuild, ROOT } from '../../../scripts/build/cache.js';
import { freePort } from '../../support/ports.js';
import { RealConnection } from '../../support/real-redis.js';

const built = await cachedBuild('command-line', (directory) => {
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  const flags = '--logLevel silent -f esm -p node -e redis-parser'.split(' ');
  execFileSync(
    process.execPath,
    ['node_modules/rolldown/bin/cli.mjs', 'src/main.ts', '-d', join(directory, 'dist'), ...flags],
    { cwd: ROOT, stdio: 'ignore' },
  );
});

/** The path of the bundled command line. */
export const COMMAND_LINE = join(built, 'dist', 'main.js');

/** What a server that ends by itself printed. */
export function runToEnd(
  argv: readonly string[],
  options: { readonly cwd?: string; readonly input?: string } = {},
): { readonly code: number; readonly stdout: string; readonly stderr: string } {
  try {
    const stdout = execFileSync(process.execPath, [COMMAND_LINE, 'server', ...argv], {
      cwd: options.cwd ?? tmpdir(),
      input: options.input ?? '',
      encoding: 'latin1',
      stdio: 'pipe',
    });
    return { code: 0, stdout, stderr: '' };
  } catch (error) {
    const { status, stdout, stderr } = error as { status: number; stdout: string; stderr: string };
    return { code: status, stdout, stderr };
  }
}

export class ServerProcess implements AsyncDisposable {
  readonly directory: string;
  readonly port: number;
  readonly #executable: readonly string[];
  #child: ChildProcess | null = null;
  #log = '';

  private constructor(directory: string, port: number, executable: readonly string[]) {
    this.directory = directory;
    this.port = port;
    this.#executable = executable;
  }

  /** Creates a server with these lines of redis.conf, plus `port` and `dir`. It saves nothing unless the lines say so. */
  static async create(
    lines: readonly string[] = [],
    executable: readonly string[] = [process.execPath, COMMAND_LINE, 'server'],
  ): Promise<ServerProcess> {
    const directory = mkdtempSync(join(tmpdir(), 'server-process-'));
    const port = await freePort();
    const config = [`port ${port}`, 'bind 127.0.0.1', `dir ${directory}`, "save ''", ...lines];
    writeFileSync(join(directory, 'redis.conf'), `${config.join('\n')}\n`);
    return new ServerProcess(directory, port, executable);
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  get log(): string {
    return this.#log;
  }

  /** Resolves when it accepts connections, or with its exit code when it ends before. */
  start(executable: readonly string[] = this.#executable): Promise<number | null> {
    this.#log = '';
    const [command = '', ...args] = executable;
    const child = spawn(command, [...args, 'redis.conf'], {
      cwd: this.directory,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    return new Promise((done) => {
      const onOutput = (chunk: Buffer): void => {
        this.#log += chunk.toString('latin1');
        if (this.#log.includes('Ready to accept connections')) done(null);
      };
      child.stdout?.on('data', onOutput);
      child.stderr?.on('data', onOutput);
      child.once('close', (code) => done(code ?? -1));
    });
  }

  /** The signal that ended the process, or null if it still runs or has exited by itself. */
  get endedBy(): NodeJS.Signals | null {
    return this.#child?.signalCode ?? null;
  }

  /** @returns its exit code; null when the signal ended it. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const child = this.#child;
    this.#child = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null)
      return Promise.resolve(child?.exitCode ?? null);
    return new Promise((done) => {
      child.once('close', (code) => done(code));
      child.kill(signal);
    });
  }

  connect(): Promise<RealConnection> {
    return RealConnection.open(this.port);
  }

  async ask(...argv: readonly string[]): Promise<unknown> {
    const connection = await this.connect();
    const reply = await connection.command(...argv);
    connection.close();
    return reply;
  }

  read(file: string): string {
    const path = join(this.directory, file);
    return existsSync(path) ? readFileSync(path, 'latin1') : '';
  }

  write(file: string, content: string): void {
    writeFileSync(join(this.directory, file), content, 'latin1');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true });
  }
}
