/**
 * The coroutines that a script runs in. Redis handles events from inside a long script; here the script must yield. Lua 5.1
 * cannot yield across a C function such as pcall(), so each pcall() and xpcall() runs its function in a coroutine of its
 * own. The innermost yields first, from its hook, and then each caller. The script's own coroutines are links of the chain
 * while they run. A script cannot yield inside metamethods, `for` iterators, xpcall() handlers, or callbacks of C functions
 * (sort, gsub, foreach, load).
 */
import { LuaErrorValue } from '../lua/engine.js';
import { HookMask, type LuaState } from '../lua/state.js';
import type { ByteString } from '../resp/byte-string.js';

/** The number of Lua instructions between time checks. */
const INTERRUPT_INTERVAL = 100_000;
/** The maximum number of idle coroutines that are kept for reuse. */
const IDLE_LIMIT = 16;

/** What started a coroutine: the script itself, or one of these Lua functions. */
export type CallKind = 'script' | 'pcall' | 'xpcall' | 'resume' | 'wrap';

export interface CoroutineFrame {
  readonly thread: number;
  /** The registry reference that keeps the coroutine alive; 0 if the script created it. */
  readonly reference: number;
  kind: CallKind;
  /** The calling thread; 0 for the script's outermost coroutine. */
  caller: number;
  /** Whether the coroutine has yielded and waits to be resumed. */
  hasYielded: boolean;
  /** Whether the hook runs at every line. */
  isWatchedClosely: boolean;
  /** The caller's position, as a prefix for errors; null if not recorded. */
  place: ByteString | null;
}

export class CoroutineStack {
  readonly #lua: LuaState;
  /** The coroutines that are running or waiting for a callee, by thread. */
  readonly #active = new Map<number, CoroutineFrame>();
  readonly #idle: CoroutineFrame[] = [];
  /** The coroutines that have yielded, innermost first. */
  #left: CoroutineFrame[] = [];
  /** A reference to an error that the next hook call raises. */
  #raised: number | null = null;

  constructor(lua: LuaState) {
    this.#lua = lua;
  }

  /** Moves a function and its arguments from the stack to a coroutine. @param caller 0 for the script itself. */
  enter(caller: number, valueCount: number, kind: CallKind): CoroutineFrame {
    const lua = this.#lua;
    const link = this.#idle.pop() ?? this.#newLink();
    link.caller = caller;
    link.kind = kind;
    this.#active.set(link.thread, link);
    lua.move(lua.thread, link.thread, valueCount);
    if (link.isWatchedClosely) this.#watch(link);
    return link;
  }

  /** Adds to the chain a coroutine that the script created and now resumes. */
  enterOwn(thread: number, caller: number, kind: CallKind): CoroutineFrame {
    const link: CoroutineFrame = { ...NEW_LINK, thread, reference: 0, caller, kind };
    this.#active.set(thread, link);
    this.#watch(link);
    return link;
  }

  resume(link: CoroutineFrame, argumentCount: number): number {
    const status = this.#lua.resume(link.thread, argumentCount, link.reference === 0);
    return status;
  }

  /** Removes a coroutine from the chain. It may be reused, unless it failed. */
  leave(link: CoroutineFrame, failed: boolean): void {
    this.#active.delete(link.thread);
    if (link.reference === 0) return;
    if (failed || this.#idle.length === IDLE_LIMIT) {
      this.#lua.unref(link.reference);
      return;
    }
    this.#lua.clear(link.thread);
    this.#idle.push(link);
  }

  get depth(): number {
    return this.#active.size;
  }

  has(thread: number): boolean {
    return this.#active.has(thread);
  }

  /** The innermost coroutine around `thread` that the script created; 0 if there is none. */
  coroutineAround(thread: number): number {
    let around = thread;
    for (let link = this.#active.get(around); link !== undefined && link.reference !== 0; ) {
      around = link.caller;
      link = this.#active.get(around);
    }
    return around;
  }

  /** If `thread` runs a pcall() or xpcall(), the thread that called it; otherwise 0. */
  protectedBy(thread: number): number {
    const link = this.#active.get(thread);
    return link?.kind === 'pcall' || link?.kind === 'xpcall' ? link.caller : 0;
  }

  /** Makes the hook run at every line of `thread`. */
  watchClosely(thread: number): void {
    const link = this.#active.get(thread);
    if (link !== undefined) link.isWatchedClosely = true;
    this.#hook(thread, HookMask.line, 0);
  }

  /** In the hook: yields the running coroutine, if all outer ones can yield too. */
  tryToLeave(): void {
    const lua = this.#lua;
    const link = this.#active.get(lua.thread);
    if (link === undefined || !this.#canLeave(link) || !lua.yieldFromHook()) return;
    this.#noteYielded(link);
  }

  /**
   * Yields the calling coroutine too, after its callee has yielded. Our pcall(), xpcall() or resume must return the
   * result.
   */
  leaveCaller(): number {
    const lua = this.#lua;
    this.#noteYielded(this.#active.get(lua.thread) as CoroutineFrame);
    return lua.yieldHere();
  }

  /** The innermost coroutine that has yielded, which is resumed next. */
  takeYielded(): CoroutineFrame {
    const link = this.#left.shift();
    if (link === undefined) throw new Error('no script was left');
    link.hasYielded = false;
    return link;
  }

  /** Pops an error, which `thread` raises as soon as it resumes. */
  raiseIn(thread: number): void {
    this.#raised = this.#lua.ref();
    this.watchClosely(thread);
    this.#hook(thread, HookMask.count, 1);
  }

  /** In the hook: raises what raiseIn() was given. */
  raisePending(): void {
    if (this.#raised === null) return;
    const lua = this.#lua;
    lua.pushRef(this.#raised);
    lua.unref(this.#raised);
    this.#raised = null;
    this.#watch(this.#active.get(lua.thread) as CoroutineFrame);
    throw new LuaErrorValue();
  }

  /** Releases the coroutines that are still active when the script has ended. */
  clear(): void {
    for (const { reference } of this.#active.values()) if (reference !== 0) this.#lua.unref(reference);
    this.#active.clear();
    this.#left = [];
    if (this.#raised !== null) this.#lua.unref(this.#raised);
    this.#raised = null;
  }

  /** Queues a yielded coroutine after its callees and before its callers. */
  #noteYielded(link: CoroutineFrame): void {
    link.hasYielded = true;
    const place = this.#left.findIndex(({ thread }) => thread === link.caller);
    this.#left.splice(place < 0 ? this.#left.length : place, 0, link);
  }

  #canLeave(innermost: CoroutineFrame): boolean {
    const { engine } = this.#lua;
    for (let link = innermost; ; ) {
      // A coroutine can yield only if resume() is its sole open C call.
      if (engine.callsOf(link.thread) !== 1) return false;
      if (link.caller === 0) return true;
      const outer = this.#active.get(link.caller);
      if (outer === undefined) return false;
      // This caller has already yielded, and so have the outer ones.
      if (outer.hasYielded) return true;
      link = outer;
    }
  }

  #watch(link: CoroutineFrame): void {
    link.isWatchedClosely = false;
    this.#hook(link.thread, HookMask.count, INTERRUPT_INTERVAL);
  }

  #hook(thread: number, mask: number, count: number): void {
    const lua = this.#lua;
    const outer = lua.thread;
    lua.thread = thread;
    lua.setHook(mask, count);
    lua.thread = outer;
  }

  #newLink(): CoroutineFrame {
    const thread = this.#lua.newThread();
    const link: CoroutineFrame = { ...NEW_LINK, thread, reference: this.#lua.ref() };
    this.#watch(link);
    return link;
  }
}

const NEW_LINK = {
  kind: 'script',
  caller: 0,
  hasYielded: false,
  isWatchedClosely: false,
  place: null,
} as const;
