/** Ends the servers of a cluster and deletes their directory, whatever becomes of this process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Reads `+pid` and `-pid` until its input closes, which the end of the process that has it does in every case, SIGKILL
 * included; then kills who is left. In a session of its own, so that Ctrl-C does not end it before its work.
 */
const GUARD = `
trap '' INT TERM HUP PIPE
servers=' '
while read -r line; do
  case $line in
    +*) servers="$servers\${line#+} " ;;
    -*) servers="\${servers%% \${line#-} *} \${servers#* \${line#-} }" ;;
  esac
done
for server in $servers; do kill -9 "$server" 2> /dev/null; done
for attempt in 1 2 3 4 5 6 7 8 9 10; do
  rm -rf "$1" 2> /dev/null && [ ! -e "$1" ] && exit 0
  sleep 0.1
done
`;

export class ServerGuard {
  /** Each server has a folder of its own below it. */
  readonly directory: string;
  readonly #guard: ChildProcess;
  readonly #gone: Promise<void>;

  constructor() {
    this.directory = mkdtempSync(join(tmpdir(), 'redis-test-cluster-'));
    this.#guard = spawn('sh', ['-c', GUARD, 'sh', this.directory], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    this.#guard.unref();
    this.#guard.stdin?.on('error', () => undefined);
    (this.#guard.stdin as unknown as { unref(): void }).unref();
    this.#gone = new Promise((resolve) => {
      this.#guard.once('close', () => resolve());
    });
  }

  watch(server: ChildProcess): void {
    const { pid } = server;
    if (pid === undefined) return;
    this.#guard.stdin?.write(`+${pid}\n`);
    server.once('exit', () => this.#guard.stdin?.write(`-${pid}\n`));
  }

  /** Nothing is left when it resolves. */
  async end(): Promise<void> {
    this.#guard.ref();
    this.#guard.stdin?.end();
    await this.#gone;
  }
}
