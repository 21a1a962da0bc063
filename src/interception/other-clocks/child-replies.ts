/**
 * Keeps the Node.js children and threads of a test from answering from the future. Their date runs on while
 * the test's stands still, so the test's catches up when it hears from one.
 */
import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import { isLoaderThread } from '../../runtime/internals/handles.js';
import { realNowMs } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';
import type { SkippingClock } from './skipping-clock.js';

const REPLY_EVENTS: readonly unknown[] = ['message', 'exit', 'close'];

export class ChildReplies {
  /** False in explore(), whose stored runs must replay. */
  movesClock = true;
  readonly #clock: SkippingClock;
  /** The first request since the clock has last jumped, with the clock's monotonic time minus the real time. */
  #request: { readonly skippedMs: number; readonly offsetMs: number } | null = null;

  constructor(clock: SkippingClock) {
    this.#clock = clock;
  }

  /** A child or thread is about to start, or to get a message. */
  onRequest(): void {
    const clock = this.#clock;
    clock.syncWithRealTime();
    if (this.#request?.skippedMs !== clock.skippedMs)
      this.#request = { skippedMs: clock.skippedMs, offsetMs: clock.monotonicMs - this.#realMs };
  }

  onReply(): void {
    const clock = this.#clock;
    // The clock jumps only when no reply is awaited.
    if (!this.movesClock || this.#request?.skippedMs !== clock.skippedMs) return;
    const reachedMs = this.#realMs + this.#request.offsetMs;
    clock.syncWithRealTime();
    if (reachedMs > clock.monotonicMs) clock.waitUntil(reachedMs);
  }

  /**
   * The date has caught up with the real one, so a reply must not add the same time again. A lead that the
   * child had at the request remains, because its reply may already carry that date.
   */
  onCaughtUp(byMs: number): void {
    if (this.#request === null) return;
    const offsetMs = Math.max(this.#request.offsetMs - byMs, this.#clock.monotonicMs - this.#realMs);
    this.#request = { ...this.#request, offsetMs };
  }

  /** Call it when a period of virtual time begins. */
  forget(): void {
    this.#request = null;
  }

  get #realMs(): number {
    return Math.floor(realNowMs()) - this.#clock.stoppedMs;
  }
}

export function watchChildReplies(patches: Patches, repliesOf: () => ChildReplies | undefined): void {
  for (const target of [
    'worker_threads.Worker.prototype.emit',
    'child_process.ChildProcess.prototype.emit',
  ] as const)
    patches.intercept(target, (real, self, args) => {
      if (REPLY_EVENTS.includes(args[0]) && !isLoaderThread(Object(self))) repliesOf()?.onReply();
      return real.apply(self, args);
    });
  // A 'data' listener would make the output flow before the test reads it.
  const watchOutput = (output: Readable): void => {
    const { push } = output;
    output.push = (...chunk) => {
      repliesOf()?.onReply();
      return push.apply(output, chunk);
    };
  };
  patches.intercept('child_process.ChildProcess.prototype.spawn', (real, self, args) => {
    const result = real.apply(self, args);
    const { stdout, stderr } = self as ChildProcess;
    if (repliesOf() !== undefined) for (const output of [stdout, stderr]) if (output) watchOutput(output);
    return result;
  });
  patches.intercept('spawn_sync.spawn', (real, self, args) => {
    const outcome = real.apply(self, args);
    repliesOf()?.onReply();
    return outcome;
  });
}
