/**
 * Attributes unhandled rejections, uncaught exceptions and timers to the part of a run that caused them. All other errors
 * reach their usual listeners.
 */
import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { clearRealTimer, isOwnTimer } from '../../runtime/natives.js';
import { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';
import { threadGlobals } from '../../runtime/thread.js';
import type { RunFailure } from '../trace.js';

const owners = new AsyncLocalStorage<AsyncOwner>();
/** Owners of timed-out code, whose timers are cancelled when the last exploration ends. */
const abandoned = new Set<AsyncOwner>();
let explorations = 0;
let uninstall = (): void => undefined;

/**
 * Represents a scenario, its action or one of its cleanups, and owns the timers and unhandled errors of that
 * code. It works only inside withAsyncOwnerTracking().
 */
export class AsyncOwner {
  readonly onStray: (failure: RunFailure) => void;
  readonly #parent: AsyncOwner | null;
  readonly #now: () => number;
  /**
   * The timers that this code has set. The references are weak, so that a finished timer does not keep its
   * callback, and with it a closed socket, in memory. Node.js keeps pending timers alive.
   */
  readonly #timers: WeakRef<object>[] = [];
  /** For each timer, how many commands and timers of the run had ended when it was set. */
  readonly #steps = new WeakMap<object, number>();
  #isStopped = false;

  /** @param now returns how many commands and timers of the run have ended. */
  constructor(onStray: (failure: RunFailure) => void, now: () => number, parent: AsyncOwner | null = null) {
    this.onStray = (failure) => (this.#isStopped ? undefined : onStray(failure));
    this.#now = now;
    this.#parent = parent;
  }

  /** Whether the running code belongs to this owner or to one of its children. */
  get isCurrent(): boolean {
    const current = owners.getStore();
    return current !== undefined && (current === this || current.#parent === this);
  }

  newPart(): AsyncOwner {
    return new AsyncOwner(this.onStray, this.#now, this);
  }

  run<Result>(code: () => Result): Result {
    return owners.run(this, code);
  }

  /** The value of `Recorder.step` when the timer was set, or 0 if other code set it. */
  stepOf(timer: object): number {
    return this.#steps.get(timer) ?? 0;
  }

  /** Cancels this code's timers, including those that it sets later, and ignores its errors from now on. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) drop(timer.deref());
  }

  /**
   * Cancels this code's timers later, when no explore() call is running any more. Until then the code may
   * still finish.
   */
  stopLater(): void {
    abandoned.add(this);
  }

  onTimer(timer: object): void {
    this.#parent?.onTimer(timer);
    // Cancel in a microtask, because Node.js has not started the timer yet.
    if (this.#isStopped) queueMicrotask(() => drop(timer));
    else {
      if (!this.#steps.has(timer)) this.#timers.push(new WeakRef(timer));
      this.#steps.set(timer, this.#now());
    }
  }
}

function drop(timer: object | undefined): void {
  if (timer !== undefined && !isOwnTimer(timer)) clearRealTimer(timer);
}

export async function withAsyncOwnerTracking<T>(work: () => Promise<T>): Promise<T> {
  if (explorations++ === 0) uninstall = install();
  try {
    return await work();
  } finally {
    if (--explorations === 0) uninstall();
  }
}

/**
 * Routes unhandled errors and new timers to their AsyncOwner. It patches process.emit(), because with a mere
 * listener the test runner's own listeners would still fail the whole file.
 */
function install(): () => void {
  const patches = new Patches();
  const taken = new WeakSet<object>();
  const emit: PatchHandler = (real, self, args) => {
    const [event, error, promise] = args;
    if (event === 'rejectionHandled' && taken.has(error as object)) return true;
    const onStray = owners.getStore()?.onStray;
    if (onStray === undefined || (event !== 'unhandledRejection' && event !== 'uncaughtException'))
      return real.apply(self, args);
    if (event === 'unhandledRejection') taken.add(Object(promise));
    onStray({ source: event, error });
    return true;
  };
  // Patch the real `process`, because Jest gives tests a copy.
  patches.intercept('process.emit', emit, threadGlobals.process);
  const callbacks = {
    trackPromises: false,
    init(_id: number, type: string, _trigger: number, resource: object): void {
      if (type === 'Timeout') owners.getStore()?.onTimer(resource);
    },
  };
  const hook = createHook(callbacks).enable();
  return () => {
    for (const owner of abandoned) owner.stop();
    abandoned.clear();
    hook.disable();
    patches.undo();
    // An enabled AsyncLocalStorage slows down every promise of the process.
    owners.disable();
  };
}
