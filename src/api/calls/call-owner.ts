/** A running test, as the owner of the calls that it makes. */
import { runAs, trackCallers } from './caller.js';
import type { TestCaller } from './pending-call.js';
import type { PendingCalls } from './pending-calls.js';

export class CallOwner implements TestCaller {
  readonly kind = 'test';
  readonly #handles = new Set<PendingCalls>();
  #hasFailed = false;
  #hasEnded = false;
  #stopTracking: (() => void) | null = null;

  get isAbandoned(): boolean {
    return this.#hasFailed && this.#hasEnded;
  }

  /** The test uses a handle from now on. Await the result before the test does. */
  async use(calls: PendingCalls): Promise<void> {
    if (this.#hasEnded) return;
    this.#handles.add(calls);
    calls.owners.add(this);
    calls.formerOwners.add(this);
    await calls.unwinding();
  }

  /** Runs the test's function, so that its calls are told from those of other tests, also after its end. */
  run<Result>(test: () => Result): Result {
    if (this.#hasEnded) return test();
    this.#stopTracking ??= trackCallers();
    return runAs(this, test);
  }

  /** What it may be waiting for, on those of its handles where something is pending. */
  describe(): string {
    const [first, ...others] = this.#handles;
    return first?.describe(others) ?? '';
  }

  /** Cancels its calls now, so that they do not disturb its after-hooks. */
  timeOut(): void {
    this.#hasFailed = true;
    for (const calls of this.#handles) calls.cancelOwnedBy(this, 'the test that started it has timed out');
  }

  /** Cancels its calls, and resolves after their last steps. It can be called more than once. */
  async end(hasFailed: boolean): Promise<void> {
    this.#hasFailed ||= hasFailed;
    this.#hasEnded = true;
    if (!this.#hasFailed) this.#stopTracking?.();
    this.#stopTracking = null;
    for (const calls of this.#handles) {
      if (calls.owners.delete(this) && calls.owners.size === 0) calls.endedTests++;
      calls.cancelOwnedBy(this, 'the test that started it has ended');
    }
    for (const calls of this.#handles) await calls.unwinding();
    this.#handles.clear();
  }
}
