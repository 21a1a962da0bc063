/**
 * Models the child process of a background save, one at a time. There is no fork: the file is written immediately, and the
 * duration passes on the node's clock.
 */
import type { ChildProcess, PersistenceHost } from './persistence-host.js';

export type ChildKind = 'rdb' | 'aof';

/** The copy-on-write cost of one change after the fork. */
const PAGE_BYTES = 4096;

/** The signal that cancels a child. Such an end does not count as a failure. */
export const SIGUSR1 = 10;

export interface ChildOutcome {
  /** The signal that ended the child; 0 if none did. */
  readonly signal: number;
  /** The child could not write its file. */
  readonly failed: boolean;
}

export interface SaveChildInfo {
  readonly kind: ChildKind;
  readonly pid: number;
  readonly startedAtMs: number;
  /** The number of keys that the child saves. */
  readonly keys: number;
}

interface RunningChild extends SaveChildInfo {
  /** A real process that stands in for the child; null unless the child takes time and `spawnChild` provides one. */
  process: ChildProcess | null;
  readonly failed: boolean;
  /** When the child started, on the node's monotonic clock. */
  readonly begunMs: number;
  readonly durationMs: number;
  /** The dataset's change counter at the fork. */
  readonly dirty: number;
  signal: number;
  readonly onEnd: (outcome: ChildOutcome) => void;
  readonly onProgress: (part: number) => void;
  readonly isHeldUp: (() => boolean) | null;
}

/** The base time of fork(). A common machine also needs about 10 ms per GB, to copy the page tables. */
const FORK_US = 150;
const FORK_US_OF_A_KEY = 0.001;

export class BackgroundChild {
  readonly #host: PersistenceHost;
  #running: RunningChild | null = null;
  #forks = 0;
  readonly #lastCopiedBytes: Record<ChildKind, number> = { rdb: 0, aof: 0 };
  /** The number of forks before the last CONFIG RESETSTAT. */
  #forgottenForks = 0;
  #latestForkUs = 0;

  constructor(host: PersistenceHost) {
    this.#host = host;
  }

  get running(): SaveChildInfo | null {
    return this.#running;
  }

  /** INFO total_forks. */
  get forks(): number {
    return this.#forks - this.#forgottenForks;
  }

  /** INFO latest_fork_usec: how long a fork would take. */
  get latestForkUs(): number {
    return this.#latestForkUs;
  }

  /** CONFIG RESETSTAT. */
  resetStats(): void {
    this.#forgottenForks = this.#forks;
    this.#latestForkUs = 0;
  }

  isRunning(kind: ChildKind): boolean {
    return this.#running?.kind === kind;
  }

  /**
   * Starts a child. check() calls the last three callbacks.
   * @param work writes the file. If it returns false, the child ends with an error.
   * @param onEnd called when the child has ended.
   * @param onProgress called until then with its progress, from 0 to 1.
   * @param isHeldUp whether the finished child must wait for its output to be read.
   */
  fork(
    kind: ChildKind,
    work: (pid: number) => boolean,
    onEnd: (outcome: ChildOutcome) => void,
    onProgress: (part: number) => void = () => undefined,
    isHeldUp: (() => boolean) | null = null,
  ): SaveChildInfo {
    const { clock, keyspace } = this.#host;
    // A made-up pid, for a child that has no real process.
    const modelledPid = this.#host.processId + 1 + this.#forks++;
    const keys = keyspace.totalKeys;
    this.#latestForkUs = FORK_US + Math.round(keys * FORK_US_OF_A_KEY);
    const durationMs = this.#durationMs(keys);
    const process = durationMs === 0 ? null : this.#spawn();
    const pid = process?.pid ?? modelledPid;
    const failed = !work(pid);
    this.#running = {
      process,
      kind,
      pid,
      keys,
      startedAtMs: clock.nowMs(),
      begunMs: clock.steadyMs(),
      durationMs: failed ? 0 : durationMs,
      failed,
      dirty: keyspace.dirty,
      signal: 0,
      onEnd,
      onProgress,
      isHeldUp,
    };
    return this.#running;
  }

  /** Sends the child a signal. The next check() notices its end. */
  kill(signal: number): void {
    if (this.#running !== null) this.#running.signal = signal;
  }

  /** Forgets the child at once, without its onEnd. */
  killNow(): void {
    this.#running?.process?.end();
    this.#running = null;
  }

  /** Reports the child's progress, or its end. The cron calls it. */
  check(): void {
    const child = this.#running;
    if (child === null) return;
    const passedMs = this.#host.clock.steadyMs() - child.begunMs;
    if (child.signal === 0 && passedMs < child.durationMs) {
      child.onProgress(passedMs / child.durationMs);
      return;
    }
    if (child.signal === 0 && child.isHeldUp !== null) {
      child.onProgress(1);
      // Check the signal again, because onProgress() may kill a child whose replicas have disconnected.
      if (child.signal === 0 && child.isHeldUp()) {
        child.process ??= this.#spawn();
        return;
      }
    }
    this.#lastCopiedBytes[child.kind] = this.copiedBytes;
    this.#running = null;
    child.process?.end();
    child.onEnd({ signal: child.signal, failed: child.failed });
  }

  /** Copy-on-write memory: one page for each change. */
  get copiedBytes(): number {
    const child = this.#running;
    return child === null ? 0 : Math.max(0, this.#host.keyspace.dirty - child.dirty) * PAGE_BYTES;
  }

  /** The copy-on-write memory of the last child of this kind, when it ended. */
  lastCopiedBytes(kind: ChildKind): number {
    return this.#lastCopiedBytes[kind];
  }

  /** The keys saved so far, for INFO. */
  get savedKeys(): number {
    const child = this.#running;
    if (child === null || child.durationMs === 0) return child?.keys ?? 0;
    const part = (this.#host.clock.steadyMs() - child.begunMs) / child.durationMs;
    return Math.min(child.keys, Math.floor(child.keys * part));
  }

  #spawn(): ChildProcess | null {
    return this.#host.spawnChild?.((signal) => this.kill(signal)) ?? null;
  }

  /**
   * How long a save takes. rdb-key-save-delay is in microseconds per key; a negative value means one microsecond per
   * that many keys.
   */
  #durationMs(keys: number): number {
    const delayUs = this.#host.config['rdb-key-save-delay'];
    return keys * keyDelayMs(delayUs);
  }
}

/** Converts rdb-key-save-delay or key-load-delay to milliseconds per key. */
export function keyDelayMs(delayUs: number): number {
  if (delayUs === 0) return 0;
  return (delayUs > 0 ? delayUs : 1 / -delayUs) / 1000;
}
