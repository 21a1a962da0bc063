/** What the operating system or another thread is doing for code inside virtual time. The clock must not jump over it. */
import { createHook, executionAsyncId } from 'node:async_hooks';
import { ownValue } from '../../base/own-values.js';
import { isVitestImporting } from '../../runners/vitest-worker.js';
import {
  asyncIdOfSocket,
  collectGarbage,
  isAsyncCryptoJob,
  isCompressing,
  isFileStreamRead,
  isPipeOpen,
  isZlibOpen,
  keepsProcessAlive,
} from '../../runtime/internals/handles.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { HoldCause, WorkKind } from './cause.js';

export interface PendingWork<Kind extends string = WorkKind> extends HoldCause<Kind> {
  /**
   * Whether the work can finish without the Redis nodes, as a file read can. Redis replies are held back
   * until such work ends, so that its speed cannot change the order of events.
   */
  readonly isSelfContained: boolean;
  /** Whether the work is a process or a thread, with timers of its own. */
  readonly hasOwnClock?: boolean;
  /** Whether the test has asked for this work, so that running at real speed causes no warning. */
  readonly isIntended?: boolean;
}

interface Tracked extends PendingWork {
  isBusy(): boolean;
  /** Whether the resource can become busy again, and so must stay tracked. */
  isReusable?(): boolean;
  /**
   * Set for a request that Node.js may have dropped without starting it: the real times of its creation and
   * of the next check.
   */
  readonly gcCheck?: { readonly sinceMs: number; checkAtMs: number };
}

/** The types of async resources that end with one callback. */
const REQUESTS: readonly (readonly [RegExp, string])[] = [
  [/^(FSREQ|FILEHANDLECLOSEREQ)/, 'a file operation'],
  [/^(GETADDRINFO|GETNAMEINFO|QUERYWRAP)/, 'a DNS query'],
  [/^(TCP|PIPE)CONNECTWRAP/, 'a connection attempt'],
];
const CRYPTO_JOB = /^(?!HTTP)[A-Z0-9]*REQUEST$/;

interface HandleKind extends PendingWork {
  isBusy(handle: object): boolean;
  /** Whether the handle can still become busy, and so has to be checked before each move of the clock. */
  isOpen(handle: object): boolean;
}

export const CHILD_PROCESS_CAUSE: HoldCause<'child'> = { kind: 'child', what: 'a child process' };
const REFERENCED = { isSelfContained: false, isBusy: keepsProcessAlive };
const HANDLES: Readonly<Record<string, HandleKind>> = {
  // An unref()ed child is no longer tracked. threads.ts tracks it again after a later ref().
  PROCESSWRAP: { ...CHILD_PROCESS_CAUSE, ...REFERENCED, hasOwnClock: true, isOpen: keepsProcessAlive },
  PIPEWRAP: { kind: 'pipe', what: 'an open pipe', ...REFERENCED, hasOwnClock: true, isOpen: isPipeOpen },
  ZLIB: {
    kind: 'work',
    what: 'compression',
    isSelfContained: true,
    isBusy: isCompressing,
    isOpen: isZlibOpen,
  },
};
/** Matches the async resource types of Node.js itself. Any other comes from a native addon. */
const OWN_TYPE = /^([A-Z0-9_]+|Microtask)$/;

/** An async resource type that every napi-rs addon creates when it is loaded, and may never call. */
const IDLE_ADDON_TYPE = 'CustomGC';

/**
 * A call that fails synchronously, such as fs.stat() with an invalid path, leaves a request that never calls back. Node.js keeps
 * only started requests alive, so a garbage collection tells the two apart. It runs when a request is this old, twice as old, and so on.
 */
const FIRST_CHECK_MS = 100;
/** The end of a read for fs.openAsBlob() or readableWebStream() cannot be seen. One chunk is given this much real time. */
const CHUNK_READ_MS = 250;

const IMPORT: PendingWork = { kind: 'work', what: 'an import()', isSelfContained: false };

/**
 * Which Redis writes may be in an order that depends on the speed of I/O, such as file reads. Sequential I/O
 * cannot reorder the application's commands, but races with the nodes' replies ('replies'). Concurrent I/O
 * can reorder both ('all').
 */
export type UnorderedWrites = 'nothing' | 'replies' | 'all';

export class RealWork {
  /** Counts the attempts of real sockets to connect. */
  connects = 0;
  /**
   * Called after each I/O request of a strictly sequential series, such as awaited file reads. These moments
   * come in the same order in every run, however fast the I/O is.
   */
  onStepOfSeries: (() => void) | undefined;
  readonly #tracked = new Map<unknown, Tracked>();
  /** The async ids of the pending requests, each with the id of the callback that started it. */
  readonly #requests = new Map<number, number>();
  /** The async ids of the pending requests of native addons. */
  readonly #addons = new Set<number>();
  readonly #enterCallback: (() => void) | null;
  /**
   * The async hook that sees requests end. It is enabled only while there are requests, because it runs after
   * every callback of the process.
   */
  readonly #callbacks = createHook({
    trackPromises: false,
    // From Node.js 24 on, the callback of an addon has no async context.
    before: (id: number) => this.#addons.has(id) && this.#enterCallback?.(),
    after: (id: number) => this.onCallback(id),
  } as object);
  #hasRun = false;
  #hasRaced = false;

  /**
   * @param enterCallback puts the running callback in virtual time. Null: the owner has an async hook, and
   * calls onCallback() from it.
   */
  constructor(enterCallback: (() => void) | null) {
    this.#enterCallback = enterCallback;
  }

  /** Called for each new async resource. */
  add(id: number, type: string, resource: object): void {
    const request = REQUESTS.find(([pattern]) => pattern.test(type));
    const handle = ownValue(HANDLES, type);
    if (type === 'TCPCONNECTWRAP' || type === 'PIPECONNECTWRAP') {
      this.connects++;
      this.#hasRaced = true;
    }
    if (request !== undefined) {
      this.#addRequest(id, requestOf(request[1], type, new WeakRef(resource)));
    } else if (CRYPTO_JOB.test(type)) {
      const isBusy = (): boolean => isAsyncCryptoJob(resource);
      this.#addRequest(id, { kind: 'work', what: 'a crypto operation', isSelfContained: true, isBusy });
    } else if (handle !== undefined) {
      this.#addHandle(id, handle, resource);
    } else if (isAddonResource(type)) {
      this.#addons.add(id);
      this.#addRequest(id, {
        kind: 'work',
        what: `a native addon (${type})`,
        isSelfContained: false,
        isBusy: always,
      });
    }
  }

  hold<Result>(promise: Result, what: string, isSelfContained = false): Promise<Awaited<Result>> {
    return this.#during(promise, { kind: 'work', what, isSelfContained });
  }

  /**
   * Implements the user's hold(). It ends with its inVirtualTime() call, so that it cannot slow down later
   * code.
   */
  holdForCall<Result>(promise: Result, isRunning: () => boolean): Promise<Awaited<Result>> {
    return this.#during(
      promise,
      { kind: 'work', what: 'hold()', isSelfContained: false },
      isRunning() ? isRunning : always,
    );
  }

  /** Keeps the clock at real speed until the promise settles. In an exploration, it stops instead. */
  waitForOtherClock<Result>(promise: Result, what: string): Promise<Awaited<Result>> {
    return this.#during(promise, {
      kind: 'work',
      what,
      isSelfContained: false,
      hasOwnClock: true,
      isIntended: true,
    });
  }

  #during<Result>(
    promise: Result,
    work: PendingWork,
    isBusy: () => boolean = always,
  ): Promise<Awaited<Result>> {
    const key = {};
    this.#hasRaced = true;
    this.#tracked.set(key, { ...work, isBusy });
    return Promise.resolve(promise).finally(() => this.#end(key));
  }

  /**
   * Returns which socket writes may have been reordered by real work, such as file I/O, since the last call.
   * Work that ended before it was seen as pending counts too, so that the answer does not depend on its
   * speed.
   */
  takeShuffled(): UnorderedWrites {
    const shuffled = !this.#hasRun ? 'nothing' : this.#hasRaced ? 'all' : 'replies';
    this.#hasRun = false;
    this.#hasRaced = this.#requests.size > 0;
    return shuffled;
  }

  /**
   * Records whether I/O is pending when a setImmediate() callback starts or other I/O ends. The order of
   * events then depends on the speed of that I/O.
   * @param endedId the I/O request that has ended. Requests that its callback has started do not count.
   */
  checkForRace(endedId?: number): void {
    if (this.#hasRaced || this.#requests.size === 0) return;
    for (const [id, begunIn] of this.#requests) {
      if (id === (endedId ?? executionAsyncId()) || begunIn === endedId) continue;
      this.#hasRaced = this.#tracked.get(id)?.isBusy() === true;
      if (this.#hasRaced) return;
      this.#remove(id);
    }
  }

  /** Holds the clock until `isBusy` first returns false. A later call with the same key replaces this one. */
  holdWhile(
    key: object,
    { kind, what }: HoldCause<WorkKind>,
    isBusy: () => boolean,
    hasOwnClock = false,
  ): void {
    this.#tracked.set(key, { kind, what, isSelfContained: false, hasOwnClock, isBusy });
  }

  /** Holds the clock whenever `isBusy` returns true, until `isOpen` has returned false. */
  holdWhenever(key: object, what: string, isBusy: () => boolean, isOpen: () => boolean): void {
    this.#tracked.set(key, { kind: 'work', what, isSelfContained: false, isBusy, isReusable: isOpen });
  }

  get pending(): PendingWork[] {
    this.#collectDropped();
    const pending: PendingWork[] = isVitestImporting() ? [IMPORT] : [];
    for (const [key, work] of this.#tracked) {
      if (work.isBusy()) pending.push(work);
      else if (work.isReusable?.() !== true) this.#remove(key);
    }
    return pending;
  }

  /** Stops following requests, whose ends would be missed from now on. */
  forgetRequests(): void {
    for (const id of this.#requests.keys()) this.#remove(id);
  }

  /** Stops counting a Unix socket as an open pipe, for when its protocol tells whether it is idle. */
  forgetPipeOf(socket: object): void {
    this.#remove(asyncIdOfSocket(socket));
  }

  /**
   * Stops tracking the resources of native addons. Those created during an import are callbacks for later,
   * not work.
   */
  forgetAddons(): void {
    for (const id of this.#addons) this.#remove(id);
  }

  /**
   * Runs a garbage collection to find I/O requests that Node.js has dropped. Call it before any
   * WeakRef.deref() in this turn of the event loop, because deref() keeps the request alive.
   */
  #collectDropped(): void {
    if (this.#requests.size === 0) return;
    const gcChecks = [...this.#tracked.values()].flatMap(({ gcCheck }) => gcCheck ?? []);
    if (!gcChecks.some(({ checkAtMs }) => checkAtMs <= realMonotonicMs())) return;
    collectGarbage();
    const nowMs = realMonotonicMs();
    for (const gcCheck of gcChecks)
      gcCheck.checkAtMs = nowMs + Math.max(FIRST_CHECK_MS, nowMs - gcCheck.sinceMs);
  }

  #addRequest(id: number, work: Tracked): void {
    if (this.#requests.size === 0 && this.#enterCallback !== null) this.#callbacks.enable();
    this.#requests.set(id, executionAsyncId());
    this.#tracked.set(id, work);
  }

  #addHandle(id: number, { isBusy, isOpen, ...work }: HandleKind, resource: object): void {
    this.#hasRun ||= work.isSelfContained;
    this.#hasRaced = true;
    const reference = new WeakRef(resource);
    this.#tracked.set(id, {
      ...work,
      isBusy: () => isBusy(reference.deref() ?? {}),
      isReusable: () => {
        const handle = reference.deref();
        return handle !== undefined && isOpen(handle);
      },
    });
  }

  onCallback(id: number): void {
    if (!this.#requests.has(id)) return;
    this.checkForRace(id);
    this.#end(id);
    if (!this.#hasRaced) this.onStepOfSeries?.();
  }

  #end(key: unknown): void {
    this.#hasRun ||= this.#tracked.get(key)?.isSelfContained === true;
    this.#remove(key);
  }

  #remove(key: unknown): void {
    this.#tracked.delete(key);
    this.#addons.delete(key as number);
    if (this.#requests.delete(key as number) && this.#requests.size === 0) this.#callbacks.disable();
  }
}

/** Whether an async resource of this type can be work. Most are not, so a caller that sees all of them asks once for each type. */
export function mayBeRealWork(type: string): boolean {
  return isOneShotRequest(type) || Object.hasOwn(HANDLES, type) || isAddonResource(type);
}

/** Whether an async resource of this type is work of Node.js that ends with one callback. */
export function isOneShotRequest(type: string): boolean {
  return REQUESTS.some(([pattern]) => pattern.test(type)) || CRYPTO_JOB.test(type);
}

export function isAddonResource(type: string): boolean {
  return !OWN_TYPE.test(type) && type !== IDLE_ADDON_TYPE;
}

function always(): boolean {
  return true;
}

function requestOf(what: string, type: string, reference: WeakRef<object>): Tracked {
  const sinceMs = realMonotonicMs();
  const isBusy = (): boolean => {
    const request = reference.deref();
    if (request === undefined) return false;
    return !isFileStreamRead(type, request) || realMonotonicMs() - sinceMs < CHUNK_READ_MS;
  };
  return {
    kind: 'work',
    what,
    isSelfContained: true,
    isBusy,
    gcCheck: { sinceMs, checkAtMs: sinceMs + FIRST_CHECK_MS },
  };
}
