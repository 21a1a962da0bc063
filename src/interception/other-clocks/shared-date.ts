/** Shows an application's date in the times of files, and to the Node.js processes and threads that it starts. */
import { openSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { WorkerStartMessage } from '../../runtime/internals/workers.js';
import { realMonotonicMs, realNowMs } from '../../runtime/natives.js';
import { withRealFiles } from '../../runtime/real-files.js';
import { createTemporaryFolder } from '../../runtime/temporary-folders.js';
import { threadGlobals } from '../../runtime/thread.js';
import type { SpawnOptions } from '../processes/spawn-plan.js';
import type { StartListener } from '../processes/starts.js';
import { programWithOwnClock, startWithDateOfTest, withDateOfTest } from './child-dates.js';
import { DateHistory } from './date-history.js';
import type { DateTie } from './date-tie.js';
import { FileTimes, type FileUsers } from './file-times.js';

/** A smaller change of the date's offset is not recorded, because each round trip makes one. */
const MIN_CHANGE_MS = 3;

type Lead = Pick<DateTie, 'leadMs' | 'beforeProgram'>;

export class SharedDate implements StartListener {
  readonly files: FileTimes;
  onPublish: (() => void) | undefined;
  readonly #tie: Lead;
  readonly #history = new DateHistory(realNowMs, realNowMs(), realNowMs() - realMonotonicMs());
  readonly #readLeadMs = (): number => this.#tie.leadMs;
  #offsetMs = 0;
  /** The file through which children read the history, from the start of the first one. */
  #shared: { readonly path: string; readonly end: () => void } | null = null;

  constructor(tie: Lead, users: FileUsers) {
    this.#tie = tie;
    this.files = new FileTimes(this.#history, this.#readLeadMs, users);
  }

  /** Call it before and after the date moves. */
  record(minChangeMs = MIN_CHANGE_MS, readOffsetMs = this.#readLeadMs): void {
    const [realMs, offsetMs] = this.#history.readPresent(readOffsetMs);
    if (Math.abs(offsetMs - this.#offsetMs) < minChangeMs) return;
    this.#offsetMs = offsetMs;
    this.#history.addOffset(offsetMs, realMs);
  }

  /** Call it when the real date is shown again. */
  recordEnd(): void {
    this.record(MIN_CHANGE_MS, () => 0);
  }

  /** Gives the children and threads the exact date. Call it before one of them gets a message. */
  publish(): void {
    if (this.#shared === null) return;
    this.onPublish?.();
    this.record(1);
  }

  beforeSpawn(options: SpawnOptions): SpawnOptions {
    const program = programWithOwnClock(options);
    if (program !== null) this.#tie.beforeProgram(program);
    this.record();
    // FileTimes has just waited for the stamps to follow each jump, so the date can only have caught up since.
    this.#history.backdateCatchUp();
    return withDateOfTest(options, this.#historyPath);
  }

  startWorker(start: WorkerStartMessage, send: (start: WorkerStartMessage) => void): void {
    if (startWithDateOfTest(start, this.#historyPath, send)) return;
    this.#tie.beforeProgram('a worker thread');
    send(start);
  }

  /** Removes the file. The children that are still running keep its last offset. */
  readonly close = (): void => {
    if (this.#shared === null) return;
    const { path, end } = this.#shared;
    this.#shared = null;
    threadGlobals.process.off('exit', this.close);
    end();
    try {
      withRealFiles(() => rmSync(dirname(path), { recursive: true, force: true }));
    } catch {
      // On Windows, a running child keeps the file.
    }
  };

  /** @returns null if no temporary folder is writable. */
  readonly #historyPath = (): string | null => {
    try {
      this.#shared ??= withRealFiles(() => {
        const path = join(createTemporaryFolder(), 'date');
        const end = this.#history.shareThrough(openSync(path, 'a+', 0o600), true);
        threadGlobals.process.once('exit', this.close);
        return { path, end };
      });
    } catch {
      return null;
    }
    this.publish();
    return this.#shared.path;
  };
}
