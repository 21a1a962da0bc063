/**
 * One Lua state, with the stack through which scripts and host (JavaScript) functions exchange values. It follows the C API
 * of Lua 5.1 (https://www.lua.org/manual/5.1/manual.html#3). Strings are byte strings, passed without loss.
 */

import type { ByteString } from '../resp/byte-string.js';
import type { Interpreter } from './interpreter.js';
import type { LuaExports } from './lua-api.js';
import { upvalue } from './lua-api.js';
import type { GuardCondition } from './trampolines.js';

/** Types of values, by the numbers of lua_type(). */
export const LuaType = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
  userdata: 7,
  thread: 8,
} as const;

/** What lua_pcall(), lua_resume() and luaL_loadbuffer() return. */
export const LuaStatus = { ok: 0, yield: 1, runtimeError: 2, syntaxError: 3, memoryError: 4 } as const;

export const REGISTRY_INDEX = -10000;
export const GLOBALS_INDEX = -10002;
/** The result count that means all results (LUA_MULTRET). */
export const ALL_RESULTS = -1;

/** A guard (see pushGuarded()) returns this to let the original function run, possibly with changed arguments. */
export const CALL_ORIGINAL = -1;

export const HookMask = { line: 4, count: 8 } as const;

/** First byte of compiled chunks. */
const COMPILED_MARK = '\x1b';
/** Strings up to this length are copied to Lua in a loop. */
const SHORT_LENGTH = 64;
const GC_COLLECT = 2;
const GC_COUNT_KB = 3;
const GC_COUNT_BYTES = 4;
const GC_STEP = 5;
/** The size of struct lua_Debug, and the offsets of the fields used. */
const ACTIVATION_BYTES = 100;
const ACTIVATION_WHAT = 12;
const ACTIVATION_LINE = 20;
const ACTIVATION_SOURCE = 16;

/** A stack frame, as debug.getinfo(level, 'Sl') describes it. */
export interface LuaStackFrame {
  /** The kind of function: `Lua`, `C`, `main` or `tail`. */
  readonly what: string;
  readonly source: ByteString;
  readonly line: number;
}

/** A JavaScript function that Lua calls, with arguments from stack index 1. @returns the number of results pushed. */
export type HostFunction = (lua: LuaState) => number;

/** Called by the interpreter between two instructions; see LuaState.setHook(). */
export type LuaHook = (lua: LuaState) => void;

export class LuaState {
  readonly engine: Interpreter<LuaState>;
  readonly main: number;
  /** The thread that methods work on. In a host function, it is the calling coroutine. */
  thread: number;
  onHook: LuaHook | null = null;
  /** Extra data for host functions, whose only parameter is the state. */
  attachment: unknown = null;
  /** Maps the address of each sandbox proxy to its read-only table, for code that bypasses metatables. */
  readonly behind = new Map<number, number>();
  readonly #api: LuaExports;
  #closed = false;

  constructor(engine: Interpreter<LuaState>, pointer: number) {
    this.engine = engine;
    this.#api = engine.exports;
    this.main = pointer;
    this.thread = pointer;
  }

  /** Frees the state. A second call does nothing. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.engine.forget(this);
    if (!this.engine.isBroken) this.#api.lua_close(this.main);
  }

  openStandardLibraries(): void {
    this.#api.luaL_openlibs(this.thread);
  }

  // Stack operations

  get top(): number {
    return this.engine.memory.argumentCount(this.thread);
  }

  set top(index: number) {
    this.#api.lua_settop(this.thread, index);
  }

  pop(count = 1): void {
    this.#api.lua_settop(this.thread, -count - 1);
  }

  /** Makes room for `count` more values. @returns false if the stack would be too large. */
  reserve(count: number): boolean {
    return this.#api.lua_checkstack(this.thread, count) !== 0;
  }

  pushValue(index: number): void {
    this.#api.lua_pushvalue(this.thread, index);
  }

  remove(index: number): void {
    this.#api.lua_remove(this.thread, index);
  }

  insert(index: number): void {
    this.#api.lua_insert(this.thread, index);
  }

  replace(index: number): void {
    this.#api.lua_replace(this.thread, index);
  }

  // Pushing values

  pushNil(): void {
    this.#api.lua_pushnil(this.thread);
  }

  pushBoolean(value: boolean): void {
    this.#api.lua_pushboolean(this.thread, value ? 1 : 0);
  }

  pushNumber(value: number): void {
    this.engine.memory.pushNumber(this.thread, value);
  }

  pushBytes(bytes: ByteString): void {
    const { thread, engine } = this;
    const { length } = bytes;
    if (length <= SHORT_LENGTH) {
      // For so few bytes, a loop is faster than Buffer.write().
      const { scratch } = engine;
      const memory = engine.buffer;
      for (let index = 0; index < length; index++) memory[scratch + index] = bytes.charCodeAt(index);
      this.#api.lua_pushlstring(thread, scratch, length);
      return;
    }
    this.engine.withBytes(bytes, (pointer, length) => this.#api.lua_pushlstring(thread, pointer, length));
  }

  /** Pushes a host function. The engine keeps each one forever, so all states should share it. */
  pushFunction(run: HostFunction): void {
    this.#api.lua_pushnumber(this.thread, this.engine.idOf(run));
    this.#api.lua_pushcclosure(this.thread, this.engine.hostFunction, 1);
  }

  /**
   * Pops a C function and its upvalue below it, and pushes a guard. The guard calls `run` if `when` holds. Otherwise, or if
   * `run` returns CALL_ORIGINAL, the C function runs as usual.
   */
  pushGuarded(run: HostFunction, when: GuardCondition): void {
    const pointer = this.#api.lua_tocfunction(this.thread, -1);
    this.pop();
    this.#api.lua_pushnumber(this.thread, this.engine.idOf(run));
    this.#api.lua_pushnumber(this.thread, pointer);
    this.#api.lua_pushcclosure(this.thread, this.engine.guardFunctions[when], 3);
  }

  /** Like pushFunction(), but pops a coroutine, which the function gets from upvalueThread(). */
  pushFunctionWith(run: HostFunction): void {
    this.#api.lua_pushnumber(this.thread, this.engine.idOf(run));
    this.#api.lua_insert(this.thread, -2);
    this.#api.lua_pushcclosure(this.thread, this.engine.hostFunction, 2);
  }

  /** The coroutine that pushFunctionWith() bound to the running function. */
  upvalueThread(): number {
    return this.toThread(upvalue(2));
  }

  newTable(arraySize = 0, recordSize = 0): void {
    this.#api.lua_createtable(this.thread, arraySize, recordSize);
  }

  // Reading values

  type(index: number): number {
    return this.#api.lua_type(this.thread, index);
  }

  /** Whether the value is a number or a numeric string. */
  isNumeric(index: number): boolean {
    return this.#api.lua_isnumber(this.thread, index) !== 0;
  }

  isHostFunction(index: number): boolean {
    return this.#api.lua_iscfunction(this.thread, index) !== 0;
  }

  toBoolean(index: number): boolean {
    return this.#api.lua_toboolean(this.thread, index) !== 0;
  }

  /** Returns 0 if the value is not numeric. */
  toNumber(index: number): number {
    return this.#api.lua_tonumber(this.thread, index);
  }

  /** The bytes of a string or number; null for other types. A number is converted in place on the stack. */
  toBytes(index: number): ByteString | null {
    const { out } = this.engine;
    const pointer = this.#api.lua_tolstring(this.thread, index, out);
    return pointer === 0 ? null : this.#bytesAt(pointer, this.engine.word(out));
  }

  /** The length of a string or table, as `#` gives it. */
  rawLength(index: number): number {
    return this.#api.lua_objlen(this.thread, index);
  }

  /** The coroutine at `index`; 0 for other values. */
  toThread(index: number): number {
    return this.#api.lua_tothread(this.thread, index);
  }

  /** The address of a table, function, coroutine or userdata; 0 for other values. */
  identity(index: number): number {
    return this.#api.lua_topointer(this.thread, index);
  }

  // Tables. Getters and setters without "raw" call metamethods, and may raise errors.

  getField(index: number, name: string): void {
    this.#api.lua_getfield(this.thread, index, this.engine.name(name));
  }

  setField(index: number, name: string): void {
    this.#api.lua_setfield(this.thread, index, this.engine.name(name));
  }

  getGlobal(name: string): void {
    this.getField(GLOBALS_INDEX, name);
  }

  setGlobal(name: string): void {
    this.setField(GLOBALS_INDEX, name);
  }

  getTable(index: number): void {
    this.#api.lua_gettable(this.thread, index);
  }

  rawSet(index: number): void {
    this.#api.lua_rawset(this.thread, index);
  }

  /** Pushes a table's field without calling metamethods. */
  rawGetField(index: number, name: string): void {
    const table = this.#absolute(index);
    this.pushBytes(name);
    this.#api.lua_rawget(this.thread, table);
  }

  rawGetAt(index: number, position: number): void {
    this.#api.lua_rawgeti(this.thread, index, position);
  }

  rawSetAt(index: number, position: number): void {
    this.#api.lua_rawseti(this.thread, index, position);
  }

  /** Pops a key and pushes the next pair. @returns false at the end: nothing is pushed. */
  next(index: number): boolean {
    return this.#api.lua_next(this.thread, index) !== 0;
  }

  // References to values, kept in the registry

  /** Pops a value into the registry. @returns its reference. */
  ref(): number {
    return this.#api.luaL_ref(this.thread, REGISTRY_INDEX);
  }

  unref(reference: number): void {
    this.#api.luaL_unref(this.thread, REGISTRY_INDEX, reference);
  }

  pushRef(reference: number): void {
    this.#api.lua_rawgeti(this.thread, REGISTRY_INDEX, reference);
  }

  // Loading and running code

  /**
   * Compiles a chunk and pushes the function or the error. Like Redis, it reads bytecode as text, because bytecode could
   * break the interpreter. @param name the name in errors, e.g. `@user_script`.
   */
  load(source: ByteString, name: ByteString): number {
    return this.loadTrusted(source.startsWith(COMPILED_MARK) ? ` ${source}` : source, name);
  }

  /** As `load`, but also takes bytecode. That must come from this interpreter, and never from a client. */
  loadTrusted(chunk: ByteString, name: ByteString): number {
    const { thread } = this;
    const namePointer = this.#api.malloc(name.length + 1);
    this.engine.buffer.write(`${name}\0`, namePointer, name.length + 1, 'latin1');
    try {
      return this.engine.withBytes(chunk, (pointer, length) =>
        this.#api.luaL_loadbuffer(thread, pointer, length, namePointer),
      );
    } finally {
      this.#api.free(namePointer);
    }
  }

  call(argumentCount: number, resultCount: number): void {
    this.#api.lua_call(this.thread, argumentCount, resultCount);
  }

  /** @param handler stack index of a function that is given the error, or 0. */
  protectedCall(argumentCount: number, resultCount: number, handler = 0): number {
    return this.#api.lua_pcall(this.thread, argumentCount, resultCount, handler);
  }

  /** Pushes the current coroutine. @returns whether it is the main thread. */
  pushThread(): boolean {
    return this.#api.lua_pushthread(this.thread) !== 0;
  }

  /** Pushes a new coroutine. @returns it, for resume() and `thread`. */
  newThread(): number {
    return this.#api.lua_newthread(this.thread);
  }

  /**
   * Starts or resumes a coroutine. By default only yieldFromHook() and yieldHere() make it yield, and coroutine.yield()
   * fails as it does outside a coroutine.
   * @param mayYield allows coroutine.yield() too.
   */
  resume(thread: number, argumentCount: number, mayYield = false): number {
    const outer = this.thread;
    this.thread = thread;
    if (!mayYield) this.engine.expectResume(thread);
    try {
      return this.#api.lua_resume(thread, argumentCount);
    } finally {
      this.thread = outer;
    }
  }

  /** Whether a coroutine that is not running has yielded, or has a function to start. */
  isResumable(thread: number): boolean {
    const status = this.#api.lua_status(thread);
    return status === LuaStatus.yield || (status === LuaStatus.ok && this.#api.lua_gettop(thread) > 0);
  }

  /** Makes the value at `index` the error handler of `thread`, as xpcall() does. 0 removes the handler. */
  setErrorHandler(thread: number, index: number): void {
    this.engine.setErrorHandler(thread, index);
  }

  /** Empties the stack of another coroutine. */
  clear(thread: number): void {
    this.#api.lua_settop(thread, 0);
  }

  /** As reserve(), in another coroutine. */
  reserveIn(thread: number, count: number): boolean {
    return this.#api.lua_checkstack(thread, count) !== 0;
  }

  /** The number of values on the stack of another coroutine. */
  topOf(thread: number): number {
    return this.#api.lua_gettop(thread);
  }

  /** Whether the call stack of a suspended coroutine has only one function, a C function. */
  runsOnlyC(thread: number): boolean {
    return this.engine.callDepthOf(thread) === 1 && this.engine.isInC(thread);
  }

  /** Yields from a host function, which must return this value. The arguments of the next resume() become its results. */
  yieldHere(): number {
    this.engine.setBaseCalls(this.thread, 1);
    return this.#api.lua_yield(this.thread, 0);
  }

  /** Yields when the current hook returns. @returns false if a C call (pcall, a metamethod...) prevents it. */
  yieldFromHook(): boolean {
    // A coroutine can yield only if resume() is its sole open C call.
    if (this.engine.callsOf(this.thread) !== 1) return false;
    this.engine.setBaseCalls(this.thread, 1);
    this.#api.lua_yield(this.thread, 0);
    return true;
  }

  /** Moves values from the top of one thread's stack to another's. */
  move(from: number, to: number, count: number): void {
    this.#api.lua_xmove(from, to, count);
  }

  /**
   * Calls `onHook` at each line or every `count` instructions; mask 0 stops it. Each coroutine has its own hook, inherited
   * from its creator.
   */
  setHook(mask: number, count: number): void {
    this.#api.lua_sethook(this.thread, mask === 0 ? 0 : this.engine.hookFunction, mask, count);
  }

  /** The stack frame at `level`, where 0 is the running function; null if there is none. */
  activation(level: number): LuaStackFrame | null {
    const pointer = this.#api.malloc(ACTIVATION_BYTES);
    try {
      if (this.#api.lua_getstack(this.thread, level, pointer) === 0) return null;
      this.#api.lua_getinfo(this.thread, this.engine.name('Sl'), pointer);
      const { engine } = this;
      return {
        what: this.#text(engine.word(pointer + ACTIVATION_WHAT)),
        line: engine.word(pointer + ACTIVATION_LINE) | 0,
        source: this.#text(engine.word(pointer + ACTIVATION_SOURCE)),
      };
    } finally {
      this.#api.free(pointer);
    }
  }

  /** Pushes the error prefix for a stack level, such as `user_script:1: `, or an empty string. */
  pushPlace(level: number): void {
    this.#api.luaL_where(this.thread, level);
  }

  // Argument checks for host functions, which raise Lua's own errors.

  checkBytes(argument: number): ByteString {
    const { out } = this.engine;
    const pointer = this.#api.luaL_checklstring(this.thread, argument, out);
    return this.#bytesAt(pointer, this.engine.word(out));
  }

  checkNumber(argument: number): number {
    return this.#api.luaL_checknumber(this.thread, argument);
  }

  checkType(argument: number, type: number): void {
    this.#api.luaL_checktype(this.thread, argument, type);
  }

  checkAny(argument: number): void {
    this.#api.luaL_checkany(this.thread, argument);
  }

  /** Raises "bad argument #n to 'name' (message)". */
  argumentError(argument: number, message: string): never {
    this.#api.luaL_argerror(this.thread, argument, this.engine.name(message));
    throw new Error('luaL_argerror returned');
  }

  // Memory and garbage collection

  get usedBytes(): number {
    const { main } = this;
    return this.#api.lua_gc(main, GC_COUNT_KB, 0) * 1024 + this.#api.lua_gc(main, GC_COUNT_BYTES, 0);
  }

  collectGarbage(): void {
    this.#api.lua_gc(this.main, GC_COLLECT, 0);
  }

  stepGarbageCollection(size: number): void {
    this.#api.lua_gc(this.main, GC_STEP, size);
  }

  #absolute(index: number): number {
    return index < 0 && index > REGISTRY_INDEX ? this.top + index + 1 : index;
  }

  #bytesAt(pointer: number, length: number): ByteString {
    return this.engine.buffer.latin1Slice(pointer, pointer + length);
  }

  #text(pointer: number): ByteString {
    const { buffer } = this.engine;
    return buffer.latin1Slice(pointer, buffer.indexOf(0, pointer));
  }
}
