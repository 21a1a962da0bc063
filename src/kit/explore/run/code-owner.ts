/**
 * Attributes unhandled rejections, uncaught exceptions and timers to the part of a run that caused them. All other errors
 * reach their usual listeners.
 */
import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { clearRealTimer, isOwnTimer } from '../../../runtime/natives.js';
import { Patches } from '../../../runtime/patches.js';
import type { Handler } from '../../../runtime/registry.js';
import { threadGlobals } from '../../../runtime/thread.js';
import type { RunFailure } from '../trace.js';

const owners = new AsyncLocalStorage<CodeOwner>();
/** Those whose timers are dropped when no exploration is left. */
const abandoned = new Set<CodeOwner>();
let explorations = 0;
let uninstall = (): void => undefined;

/** A scenario, its action or one of its cleanups, with everything that it starts. It works within watchingOwners(). */
export class CodeOwner {
  readonly onStray: (failure: RunFailure) => void;
  readonly #parent: CodeOwner | null;
  readonly #now: () => number;
  /** Node.js keeps those that are pending. One that has ended must not keep its callback in memory, and with it a closed socket. */
  readonly #timers: WeakRef<object>[] = [];
  /** The step at which each timer was set. */
  readonly #steps = new WeakMap<object, number>();
  #isStopped = false;

  /** @param now the step of the run. */
  constructor(onStray: (failure: RunFailure) => void, now: () => number, parent: CodeOwner | null = null) {
    this.onStray = (failure) => (this.#isStopped ? undefined : onStray(failure));
    this.#now = now;
    this.#parent = parent;
  }

  /** The running code belongs to it, or to one of its parts. */
  get isCurrent(): boolean {
    const current = owners.getStore();
    return current !== undefined && (current === this || current.#parent === this);
  }

  newPart(): CodeOwner {
    return new CodeOwner(this.onStray, this.#now, this);
  }

  run<Result>(code: () => Result): Result {
    return owners.run(this, code);
  }

  /** 0 if it is not one of its timers. */
  stepOf(timer: object): number {
    return this.#steps.get(timer) ?? 0;
  }

  /** Its timers never fire, also those that it sets later, and its errors are ignored. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) drop(timer.deref());
  }

  /** As stop(), but it may still finish while the exploration lasts. */
  stopLater(): void {
    abandoned.add(this);
  }

  onTimer(timer: object): void {
    this.#parent?.onTimer(timer);
    // Node.js has not started the timer yet.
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

export async function watchingOwners<T>(work: () => Promise<T>): Promise<T> {
  if (explorations++ === 0) uninstall = install();
  try {
    return await work();
  } finally {
    if (--explorations === 0) uninstall();
  }
}

/** A listener would not do: those of the test runner would still fail the whole file. */
function install(): () => void {
  const patches = new Patches();
  const taken = new WeakSet<object>();
  const emit: Handler = (real, self, args) => {
    const [event, error, promise] = args;
    if (event === 'rejectionHandled' && taken.has(error as object)) return true;
    const onStray = owners.getStore()?.onStray;
    if (onStray === undefined || (event !== 'unhandledRejection' && event !== 'uncaughtException'))
      return real.apply(self, args);
    if (event === 'unhandledRejection') taken.add(Object(promise));
    onStray({ source: event, error });
    return true;
  };
  // Jest gives tests a copy of `process`.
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
    // It slows down every promise of the process.
    owners.disable();
  };
}
