/** Runs jobs one at a time in another process, where other stories cannot delay them. It is this program again, with `--worker`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { Firewall, IN_NAMESPACE } from '../../comparison/namespace.js';
import { type Job, type JobResult, type Reference, runJob } from './job.js';

const JOB_LIMIT_MS = 400_000;

/** A string is the reason why there is no result. */
type Answer = JobResult | string;

export class Worker {
  readonly #reference: Reference;
  #process: ChildProcess | null = null;
  #errorOutput = '';

  constructor(reference: Reference) {
    this.#reference = reference;
  }

  async run(job: Job): Promise<Answer> {
    const child = this.#process ?? this.#start();
    const timer = setTimeout(() => child.kill('SIGKILL'), JOB_LIMIT_MS);
    const answer = await new Promise<Answer>((resolve) => {
      const onClose = (code: number | null, signal: string | null): void =>
        resolve(`the process ended with ${signal ?? code}: ${this.#errorOutput}`);
      child.once('close', onClose).once('message', (message) => {
        child.off('close', onClose);
        resolve(message as Answer);
      });
      // If the child has exited meanwhile, 'close' follows, so the error is ignored here.
      child.send(job, () => undefined);
    });
    clearTimeout(timer);
    return answer;
  }

  stop(): void {
    this.#process?.disconnect();
  }

  #start(): ChildProcess {
    const own = [process.execPath, process.argv[1] as string, '--worker', this.#reference];
    const [command = '', ...args] = this.#reference === 'packet-loss' ? [...IN_NAMESPACE, ...own] : own;
    const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#process = child;
    this.#errorOutput = '';
    child.stderr?.on('data', (chunk: Buffer) => {
      this.#errorOutput += chunk.toString();
    });
    return child.once('close', () => {
      this.#process = null;
    });
  }
}

/** The worker's side. It ends the process when the parent stops it or dies. */
export function serveJobs(reference: Reference): Promise<never> {
  const firewall = reference === 'packet-loss' ? new Firewall() : null;
  process.on('message', (job: Job) => {
    void runJob(job, firewall)
      .catch((error: Error) => error.message.split('\n')[0])
      .then((answer) => process.send?.(answer));
  });
  return new Promise(() => process.once('disconnect', () => process.exit(0)));
}
