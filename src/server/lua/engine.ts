/** The Lua interpreter of this process: one WebAssembly instance with many Lua states. */

import type { SliceableBuffer } from '../resp/byte-string.js';
import { CompiledChunks } from './compiled-chunks.js';
import type { Interpreter } from './interpreter.js';
import type { LuaExports } from './lua-api.js';
import type { HostFunction } from './state.js';
import { LuaState } from './state.js';
import { ValueMemory } from './value-memory.js';
import { type LinkedLua, LONG_JUMP, linkLua } from './wasm-module.js';

/** The memory limit for all states of an engine. A script that exceeds it gets Lua's "not enough memory". */
const MEMORY_LIMIT = 1024 * 1024 * 1024;
const SCRATCH_BYTES = 65536;
/** Offsets in the 32-bit lua_State of Lua 5.1: `base`, `ci`, `stack`, `base_ci`, `baseCcalls` and `errfunc`. */
const BASE_OFFSET = 12;
const CALL_OFFSET = 20;
const STACK_OFFSET = 32;
const BASE_CALL_OFFSET = 40;
const BASE_C_CALLS_OFFSET = 54;
const ERROR_HANDLER_OFFSET = 116;
const VALUE_BYTES = 16;
const CALL_BYTES = 24;
/** The offsets of `func` in a CallInfo, and of `isC` in a closure. */
const CALLED_OFFSET = 4;
const IS_C_OFFSET = 6;

/** The upvalue that holds a JavaScript function's id, in the closures of LuaState.pushFunction() and pushGuarded(). */
const HOST_UPVALUE = 1;
const GUARD_UPVALUE = 2;

/** A script can catch thousands of errors with pcall(), and stack traces would be most of their cost. */
class ErrorWithoutStack extends Error {
  constructor(message?: string) {
    const { stackTraceLimit } = Error;
    Reflect.set(Error, 'stackTraceLimit', 0);
    super(message);
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/**
 * A JavaScript function called by Lua throws this for luaL_error(), which prefixes the message with the script's
 * position.
 */
export class LuaError extends ErrorWithoutStack {
  override readonly name = 'LuaError';
}

/** A JavaScript function called by Lua throws this for lua_error(), which raises the value on top of the stack. */
export class LuaErrorValue extends ErrorWithoutStack {
  override readonly name = 'LuaErrorValue';
}

export class LuaEngine implements Interpreter<LuaState> {
  readonly exports: LuaExports;
  readonly hostFunction: number;
  readonly hookFunction: number;
  readonly guardFunctions: LinkedLua['guardFunctions'];
  /** The address of eight bytes for the output parameters of a C call. */
  readonly out: number;
  /** Set after a panic, a trap or a native stack overflow. All states are then unusable. */
  isBroken = false;
  /** The address of a buffer that passes bytes to a C call. */
  readonly scratch: number;
  readonly chunks = new CompiledChunks(() => this.newState());
  /** The states, by the address of their global_State. */
  readonly #states = new Map<number, LuaState>();
  readonly #names = new Map<string, number>();
  readonly #functions: HostFunction[] = [];
  readonly #functionIds = new Map<HostFunction, number>();
  #memory: ValueMemory;
  /** Caches the last lookup in `#states`, because the same Lua state usually calls again. */
  #lastGlobal = 0;
  #lastState: LuaState | null = null;
  #words: Uint32Array;
  /** The coroutine that resume() is about to enter. */
  #resumed = 0;

  /** @param wasm the compiled interpreter. @param nowMs Lua's clock, in Unix milliseconds. */
  constructor(wasm: Uint8Array, nowMs: () => number, memoryLimit = MEMORY_LIMIT) {
    const linked: LinkedLua = linkLua(
      wasm,
      {
        callHost: (thread) => this.#callHost(thread, HOST_UPVALUE),
        callGuard: (thread) => this.#callHost(thread, GUARD_UPVALUE),
        callHook: (thread) => this.#callHook(thread),
        onProtectedCall: (thread) => this.#onProtectedCall(thread),
        nowMs,
      },
      memoryLimit,
    );
    this.exports = linked.exports;
    this.hostFunction = linked.hostFunction;
    this.hookFunction = linked.hookFunction;
    this.guardFunctions = linked.guardFunctions;
    const { memory, malloc } = linked.exports;
    this.#memory = new ValueMemory(memory.buffer);
    this.#words = new Uint32Array(memory.buffer);
    this.out = malloc(8);
    this.scratch = malloc(SCRATCH_BYTES);
  }

  /** A new state without libraries. Close it to free its memory. */
  newState(): LuaState {
    const pointer = this.exports.luaL_newstate();
    const state = new LuaState(this, pointer);
    this.#states.set(this.memory.globalOf(pointer), state);
    return state;
  }

  forget(state: LuaState): void {
    for (const [pointer, known] of this.#states) {
      if (known === state) this.#states.delete(pointer);
    }
    this.#lastGlobal = 0;
    this.#lastState = null;
  }

  /** Bytes that the interpreter holds, for all of its states. */
  get memoryBytes(): number {
    return this.exports.memory.buffer.byteLength;
  }

  get stateCount(): number {
    return this.#states.size;
  }

  #stateOf(thread: number): LuaState {
    const pointer = this.memory.globalOf(thread);
    if (pointer !== this.#lastGlobal || this.#lastState === null) {
      this.#lastState = this.#states.get(pointer) as LuaState;
      this.#lastGlobal = pointer;
    }
    return this.#lastState;
  }

  /** A view of the Lua values in memory, valid only until the interpreter's next allocation. */
  get memory(): ValueMemory {
    if (this.#memory.bytes.length === 0) this.#renewViews();
    return this.#memory;
  }

  /** The interpreter's current memory, which is replaced when it grows. */
  get buffer(): SliceableBuffer {
    return this.memory.bytes;
  }

  word(pointer: number): number {
    if (this.#words.length === 0) this.#renewViews();
    return this.#words[pointer >> 2] as number;
  }

  #renewViews(): void {
    const { buffer } = this.exports.memory;
    this.#memory = new ValueMemory(buffer);
    this.#words = new Uint32Array(buffer);
  }

  /** Runs `use` with a copy of the bytes in the interpreter's memory. */
  withBytes<T>(bytes: string, use: (pointer: number, length: number) => T): T {
    const { length } = bytes;
    if (length <= SCRATCH_BYTES) {
      this.buffer.write(bytes, this.scratch, length, 'latin1');
      return use(this.scratch, length);
    }
    const pointer = this.exports.malloc(length);
    if (pointer === 0) throw new LuaError('not enough memory');
    this.buffer.write(bytes, pointer, length, 'latin1');
    try {
      return use(pointer, length);
    } finally {
      this.exports.free(pointer);
    }
  }

  /** The address of a C string that is never freed, for frequently used names. */
  name(text: string): number {
    let pointer = this.#names.get(text);
    if (pointer === undefined) {
      pointer = this.exports.malloc(text.length + 1);
      this.buffer.write(`${text}\0`, pointer, text.length + 1, 'latin1');
      this.#names.set(text, pointer);
    }
    return pointer;
  }

  /** The id by which Lua calls a host function. Ids are never freed, so all states should share the function. */
  idOf(run: HostFunction): number {
    let id = this.#functionIds.get(run);
    if (id === undefined) {
      id = this.#functions.push(run) - 1;
      this.#functionIds.set(run, id);
    }
    return id;
  }

  /** Marks the coroutine about to be resumed, so that coroutine.yield() fails in it (see LuaState.resume()). */
  expectResume(thread: number): void {
    this.#resumed = thread;
  }

  /** See LuaState.setErrorHandler(). */
  setErrorHandler(thread: number, index: number): void {
    const offset =
      index === 0
        ? 0
        : this.word(thread + BASE_OFFSET) + (index - 1) * VALUE_BYTES - this.word(thread + STACK_OFFSET);
    this.buffer.writeUInt32LE(offset, thread + ERROR_HANDLER_OFFSET);
  }

  /** Sets `baseCcalls`. Lua refuses a yield while `thread` has more nested C calls than this. */
  setBaseCalls(thread: number, calls: number): void {
    this.buffer.writeUInt16LE(calls, thread + BASE_C_CALLS_OFFSET);
  }

  callDepthOf(thread: number): number {
    return (this.word(thread + CALL_OFFSET) - this.word(thread + BASE_CALL_OFFSET)) / CALL_BYTES;
  }

  /** Whether the innermost function of `thread` is a C function. */
  isInC(thread: number): boolean {
    const closure = this.word(this.word(this.word(thread + CALL_OFFSET) + CALLED_OFFSET));
    return this.buffer[closure + IS_C_OFFSET] !== 0;
  }

  callsOf(thread: number): number {
    return this.buffer.readUInt16LE(thread + BASE_C_CALLS_OFFSET - 2);
  }

  #onProtectedCall(thread: number): void {
    if (thread !== this.#resumed) return;
    this.#resumed = 0;
    this.setBaseCalls(thread, 0);
  }

  #callHost(thread: number, upvalue: number): number {
    const state = this.#stateOf(thread);
    const outer = state.thread;
    state.thread = thread;
    // A Lua error is a longjmp, which a JavaScript catch or finally must not intercept. So it is raised after the try
    // block.
    let failure: unknown;
    try {
      const run = this.#functions[this.#memory.numericUpvalue(thread, upvalue)] as HostFunction;
      const results = run(state);
      state.thread = outer;
      return results;
    } catch (error) {
      failure = error;
    }
    if (failure === LONG_JUMP) {
      state.thread = outer;
      throw failure;
    }
    return this.#raise(state, thread, outer, failure);
  }

  #raise(state: LuaState, thread: number, outer: number, failure: unknown): number {
    if (failure instanceof LuaError) {
      this.exports.lua_checkstack(thread, 3);
      this.exports.luaL_where(thread, 1);
      state.pushBytes(failure.message);
      this.exports.lua_concat(thread, 2);
    } else if (!(failure instanceof LuaErrorValue)) {
      state.thread = outer;
      throw failure;
    }
    state.thread = outer;
    return this.exports.lua_error(thread);
  }

  #callHook(thread: number): void {
    const state = this.#stateOf(thread);
    const outer = state.thread;
    state.thread = thread;
    let failure: unknown = null;
    try {
      state.onHook?.(state);
    } catch (error) {
      failure = error;
    }
    if (failure === null || failure === LONG_JUMP) {
      state.thread = outer;
      if (failure === LONG_JUMP) throw failure;
    } else {
      this.#raise(state, thread, outer, failure);
    }
  }
}
