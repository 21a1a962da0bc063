/**
 * pcall(), xpcall() and coroutines for scripts (luaB_* in lbaselib.c, luaRedisPcall in script_lua.c). Each call runs in a
 * coroutine (a link of coroutine-stack.ts), so that the script can yield inside it.
 */

import { LuaError, LuaErrorValue } from '../lua/engine.js';
import type { HostFunction } from '../lua/state.js';
import { CALL_ORIGINAL, type LuaState, LuaStatus, LuaType } from '../lua/state.js';
import type { ByteString } from '../resp/byte-string.js';
import type { CoroutineFrame } from './coroutine-stack.js';
import { hostEnvironmentOf } from './environment-of.js';

/** Mirrors Lua's limit on nested C calls. */
const DEEPEST_CALL = 195;
const TOO_DEEP = 'C stack overflow';

/** Our replacements for pcall() and xpcall(). */
export const PROTECTED_CALLS: Readonly<Record<'pcall' | 'xpcall', HostFunction>> = {
  pcall(lua) {
    const { chain } = hostEnvironmentOf(lua);
    const count = lua.top;
    // Without arguments, Redis's pcall() wrapper calls the `true` that it has pushed as its result.
    if (count === 0) return refuse(lua, 'attempt to call a boolean value');
    if (chain.depth >= DEEPEST_CALL) return refuse(lua, TOO_DEEP);
    return run(lua, chain.enter(lua.thread, count, 'pcall'), count - 1);
  },
  xpcall(lua) {
    const { chain } = hostEnvironmentOf(lua);
    lua.checkAny(2);
    if (chain.depth >= DEEPEST_CALL) return refuse(lua, TOO_DEEP);
    lua.top = 2;
    lua.insert(1);
    const link = chain.enter(lua.thread, 2, 'xpcall');
    lua.setErrorHandler(link.thread, 1);
    return run(lua, link, 0);
  },
};

/** Wraps error(message, level), so that `level` also counts the callers outside a pcall() or xpcall(). */
export const raiseAtLevel: HostFunction = (lua) => {
  const type = lua.type(1);
  if ((type !== LuaType.string && type !== LuaType.number) || !lua.isNumeric(2)) return CALL_ORIGINAL;
  const { chain } = hostEnvironmentOf(lua);
  const own = lua.thread;
  let level = Math.trunc(lua.toNumber(2));
  while (level > 1) {
    const depth = depthOf(lua);
    const caller = level < depth ? 0 : chain.protectedBy(lua.thread);
    if (caller === 0) break;
    level -= depth;
    lua.thread = caller;
  }
  if (lua.thread === own) return CALL_ORIGINAL;
  lua.pushPlace(level);
  const place = lua.toBytes(-1) ?? '';
  lua.pop();
  lua.thread = own;
  lua.pushBytes(`${place}${lua.toBytes(1) ?? ''}`);
  throw new LuaErrorValue();
};

/** The call depth of the current thread, including tail calls. */
function depthOf(lua: LuaState): number {
  let depth = 0;
  while (lua.activation(depth) !== null) depth++;
  return depth;
}

/** Our replacements in the `coroutine` library. */
export const COROUTINE_CALLS: Readonly<Record<'resume' | 'wrap' | 'running' | 'status', HostFunction>> = {
  resume(lua) {
    const co = lua.toThread(1);
    if (co === 0) lua.argumentError(1, 'coroutine expected');
    return resumeOwn(lua, co, lua.top - 1, 'resume');
  },
  wrap(lua) {
    if (lua.type(1) !== LuaType.function || lua.isHostFunction(1))
      lua.argumentError(1, 'Lua function expected');
    const co = lua.newThread();
    lua.pushValue(1);
    lua.move(lua.thread, co, 1);
    lua.pushFunctionWith(resumeWrapped);
    return 1;
  },
  running(lua) {
    // The coroutine that runs a script is invisible to the script.
    const around = hostEnvironmentOf(lua).chain.coroutineAround(lua.thread);
    if (around === 0 || around === lua.main) lua.pushNil();
    else pushThread(lua, around);
    return 1;
  },
  status(lua) {
    const co = lua.toThread(1);
    if (co === 0) lua.argumentError(1, 'coroutine expected');
    lua.pushBytes(statusOf(lua, co));
    return 1;
  },
};

function resumeWrapped(lua: LuaState): number {
  return resumeOwn(lua, lua.upvalueThread(), lua.top, 'wrap');
}

/**
 * Resumes a script that yielded, from the innermost coroutine outwards.
 * @returns the status of `root`, or LuaStatus.yield if it yielded again.
 */
export function resumeYieldedScript(lua: LuaState, root: number): number {
  const { chain } = hostEnvironmentOf(lua);
  let valueCount = 0;
  let isFailing = false;
  for (;;) {
    const link = chain.takeYielded();
    // A coroutine that only called a C function is finished, and has that function's results.
    const isOver = lua.runsOnlyC(link.thread) && link.thread !== root;
    const ended = isFailing ? LuaStatus.runtimeError : LuaStatus.ok;
    const status = isOver ? ended : chain.resume(link, valueCount);
    isFailing = false;
    if (link.hasYielded) return LuaStatus.yield;
    if (link.thread === root) return status;
    lua.thread = link.caller;
    watchCaller(lua);
    try {
      valueCount = takeResults(lua, link, status, isOver ? valueCount : null);
    } catch (error) {
      if (!(error instanceof LuaErrorValue)) throw error;
      isFailing = lua.runsOnlyC(link.caller);
      if (!isFailing) chain.raiseIn(link.caller);
      valueCount = 0;
    }
    lua.thread = lua.main;
  }
}

function statusOf(lua: LuaState, co: number): 'running' | 'normal' | 'suspended' | 'dead' {
  const { chain } = hostEnvironmentOf(lua);
  if (chain.coroutineAround(lua.thread) === co) return 'running';
  if (chain.has(co)) return 'normal';
  return lua.isResumable(co) ? 'suspended' : 'dead';
}

function resumeOwn(lua: LuaState, co: number, argumentCount: number, kind: 'resume' | 'wrap'): number {
  const { chain } = hostEnvironmentOf(lua);
  const status = statusOf(lua, co);
  if (status !== 'suspended' || chain.depth >= DEEPEST_CALL) {
    const text = status === 'suspended' ? TOO_DEEP : `cannot resume ${status} coroutine`;
    if (kind === 'resume') return refuse(lua, text);
    lua.pushBytes(text);
    raisePlaced(lua);
  }
  if (!lua.reserveIn(co, argumentCount)) throw new LuaError('too many arguments to resume');
  lua.move(lua.thread, co, argumentCount);
  return run(lua, chain.enterOwn(co, lua.thread, kind), argumentCount);
}

/**
 * Runs the coroutine of a pcall(), xpcall() or resume. @returns the value that our replacement of that Lua function
 * must return.
 */
function run(lua: LuaState, link: CoroutineFrame, argumentCount: number): number {
  const { chain } = hostEnvironmentOf(lua);
  const status = chain.resume(link, argumentCount);
  watchCaller(lua);
  if (!link.hasYielded) return takeResults(lua, link, status, null);
  if (link.kind === 'wrap') link.place = placeOf(lua);
  return chain.leaveCaller();
}

function watchCaller(lua: LuaState): void {
  const environment = hostEnvironmentOf(lua);
  if (environment.isKilled) environment.chain.watchClosely(lua.thread);
}

/**
 * When a coroutine has returned, failed or called coroutine.yield(), moves its results to the current thread and
 * removes it from the CoroutineStack.
 * @param valueCount the number of results, if known. @returns the number of values pushed.
 */
function takeResults(lua: LuaState, link: CoroutineFrame, status: number, valueCount: number | null): number {
  const { chain } = hostEnvironmentOf(lua);
  const { thread, kind } = link;
  const caller = lua.thread;
  const failed = status !== LuaStatus.ok && status !== LuaStatus.yield;
  // The handler of xpcall() is on the stack below the results.
  const count = failed ? 1 : (valueCount ?? lua.topOf(thread) - (kind === 'xpcall' ? 1 : 0));
  const before = lua.top;
  if (!lua.reserve(count + 3)) {
    chain.leave(link, true);
    throw new LuaError(
      kind === 'pcall' || kind === 'xpcall' ? 'stack overflow' : 'too many results to resume',
    );
  }
  if (kind !== 'wrap') lua.pushBoolean(!failed);
  lua.move(thread, caller, count);
  if (kind === 'xpcall') lua.setErrorHandler(thread, 0);
  if (kind === 'pcall' && failed) simplifyError(lua);
  chain.leave(link, failed || valueCount !== null);
  if (kind === 'wrap' && failed) raisePlaced(lua, link.place);
  return lua.top - before;
}

function refuse(lua: LuaState, text: ByteString): number {
  lua.pushBoolean(false);
  lua.pushBytes(text);
  return 2;
}

/** Raises the error on top of the stack, prefixing a string or number with the caller's position. */
function raisePlaced(lua: LuaState, place: ByteString | null = null): never {
  const type = lua.type(-1);
  if (type === LuaType.string || type === LuaType.number)
    lua.pushBytes(`${place ?? placeOf(lua)}${lua.toBytes(-1) ?? ''}`);
  throw new LuaErrorValue();
}

function placeOf(lua: LuaState): ByteString {
  lua.pushPlace(1);
  const place = lua.toBytes(-1) ?? '';
  lua.pop();
  return place;
}

function pushThread(lua: LuaState, thread: number): void {
  const { thread: caller } = lua;
  lua.thread = thread;
  lua.pushThread();
  lua.thread = caller;
  lua.move(thread, caller, 1);
}

/** Errors are tables since Redis 7.0, but pcall() still returns only their text. */
function simplifyError(lua: LuaState): void {
  if (lua.type(-1) !== LuaType.table) return;
  lua.getField(-1, 'err');
  if (lua.toBytes(-1) !== null) lua.replace(-2);
}
