/** One real server or Sentinel across its restarts, with all that it has logged. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';

export class RedisProcess {
  log = '';
  child: ChildProcess | null = null;

  /** Resolves when it accepts connections. */
  launch(program: string, args: readonly string[], cwd: string): Promise<void> {
    const child = spawn(program, args, { cwd, stdio: ['ignore', 'pipe', 'ignore'] });
    this.child = child;
    const start = this.log.length;
    return new Promise((resolve, reject) => {
      child.stdout.on('data', (chunk: Buffer) => {
        this.log += chunk.toString();
        if (/Ready to accept|\+monitor/.test(this.log.slice(start))) resolve();
      });
      child.once('error', reject);
      child.once('close', () => reject(new Error(`${program} did not start:\n${this.log.slice(start)}`)));
    });
  }

  async kill(): Promise<void> {
    const { child } = this;
    this.child = null;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }
}
