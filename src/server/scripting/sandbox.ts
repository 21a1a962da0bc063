/**
 * The sandbox of scripts (luaRegisterRedisAPI and luaSetTableProtectionRecursively in script_lua.c). Redis patches Lua to
 * make tables read-only. Here each read-only table is hidden behind an empty proxy that forwards reads and refuses writes,
 * and functions that bypass metatables are replaced.
 */

import { LuaError, LuaErrorValue } from '../lua/engine.js';
import type { HostFunction } from '../lua/state.js';
import { CALL_ORIGINAL, GLOBALS_INDEX, type LuaState, LuaStatus, LuaType } from '../lua/state.js';
import type { ByteString } from '../resp/byte-string.js';
import { COROUTINE_CALLS, PROTECTED_CALLS, raiseAtLevel } from './protected-calls.js';

const BAD_PIECE = 'reader function must return a string';
const READONLY = 'Attempt to modify a readonly table';

/** The globals that scripts may use, besides KEYS, ARGV and those in DEPRECATED. */
const ALLOWED = [
  ...['string', 'cjson', 'bit', 'cmsgpack', 'math', 'table', 'struct', 'redis', '__redis__err__handler'],
  // Only some releases have these.
  ...['server', '__server__err__handler', 'os'],
  ...['xpcall', 'tostring', 'setmetatable', 'next', 'assert', 'tonumber', 'rawequal'],
  ...['collectgarbage', 'getmetatable', 'rawset', 'pcall', 'coroutine', 'type', '_G', 'select', 'unpack'],
  ...['gcinfo', 'pairs', 'rawget', 'loadstring', 'ipairs', '_VERSION', 'load', 'error'],
] as const;
/** Since Redis 7.4 and Valkey 8.0, scripts get these globals only with lua-enable-deprecated-api. */
const DEPRECATED = ['getfenv', 'setfenv', 'newproxy'] as const;

/**
 * Lua code that locks the globals, once per state. It can still use `debug`. In the error handler, stack level 2 is the
 * function that failed.
 */
const PRELUDE = `
local allowed, host, lock = ...
local globals, getinfo, type, tostring = _G, debug.getinfo, type, tostring
local setmetatable, getmetatable, pairs, byte = setmetatable, getmetatable, pairs, string.byte

function __redis__err__handler(err)
  local place = getinfo(2, 'Sl')
  if place and place.what == 'C' then place = getinfo(3, 'Sl') end
  if type(err) ~= 'table' then err = {err = 'ERR ' .. tostring(err)} end
  if place then
    err.source, err.line = place.source, place.currentline
  end
  return err
end

if globals.server then __server__err__handler = __redis__err__handler end

for name in pairs(globals) do
  if not allowed[name] then globals[name] = nil end
end
for name in pairs(allowed) do globals[name] = host[name] or globals[name] end
table.insert, table.foreach = host.insert, host.foreach
coroutine.resume, coroutine.wrap = host.resume, host.wrap
coroutine.running, coroutine.status = host.running, host.status

local function front(inner, shown_metatable)
  local outer = setmetatable({}, {__index = inner, __newindex = host.readonly})
  lock(outer, inner, shown_metatable)
  return outer
end

for name, value in pairs(globals) do
  if type(value) == 'table' and value ~= globals then globals[name] = front(value) end
end
getmetatable('').__index = globals.string
local metatable = {__index = host.nonexistent}
setmetatable(globals, metatable)
globals._G = front(globals, front(metatable))
return globals._G, globals, function(read)
  local first = true
  return function()
    local piece = read()
    if first and type(piece) == 'string' and piece ~= '' then
      first = false
      if byte(piece) == 27 then return ' ' .. piece end
    end
    return piece
  end
end
`;

/**
 * Gives functions an empty, read-only table of globals. It forwards to the library API while a library loads, and to the
 * script globals otherwise.
 */
const FUNCTION_PRELUDE = `
local globals, api, nonexistent, readonly, lock = ...
local setmetatable = globals.setmetatable

local function front(inner, shown_metatable)
  local outer = setmetatable({}, {__index = inner, __newindex = readonly})
  lock(outer, inner, shown_metatable)
  return outer
end

local missing = {__index = nonexistent}
local redis = front(setmetatable(api, missing), front(missing))
-- Valkey calls it so, too.
local server = globals.rawget(globals, 'server') and redis
local library = setmetatable({redis = redis, server = server}, missing)
local metatable = {__index = globals, __newindex = readonly}
local user = setmetatable({}, metatable)
lock(user, {}, front({__index = globals._G}))
globals.__redis__err__handler = nil
return user, metatable, library
`;

/** A proxy of a read-only table. It lives as long as its Lua state. */
interface Lock {
  readonly inner: number;
  /** A reference to the table that getmetatable() returns; null if it returns nil. */
  readonly metatable: number | null;
}

const locksOf = new WeakMap<LuaState, Map<number, Lock>>();
/** Registry references to Lua's original next() and load(), and to a helper from PRELUDE. */
interface OwnFunctions {
  readonly next: number;
  readonly load: number;
  /** Wraps a reader function of load(), so that its output is never taken for bytecode. */
  readonly asText: number;
}

const ownFunctions = new WeakMap<LuaState, OwnFunctions>();

/** Locks the state's globals. @returns a reference to the table of globals itself, for KEYS and ARGV. */
export function lockGlobals(lua: LuaState, withDeprecated: boolean): number {
  locksOf.set(lua, new Map());
  lua.getGlobal('next');
  const next = lua.ref();
  lua.getGlobal('load');
  const load = lua.ref();
  if (lua.load(PRELUDE, '@err_handler_def') !== LuaStatus.ok) throw new Error(`${lua.toBytes(-1)}`);
  lua.newTable(0, ALLOWED.length);
  for (const name of withDeprecated ? [...ALLOWED, ...DEPRECATED] : ALLOWED) {
    lua.pushBoolean(true);
    lua.setField(-2, name);
  }
  pushHost(lua, next);
  lua.pushFunction(lock);
  if (lua.protectedCall(3, 3) !== LuaStatus.ok) throw new Error(`${lua.toBytes(-1)}`);
  ownFunctions.set(lua, { next, load, asText: lua.ref() });
  const globals = lua.ref();
  lua.replace(GLOBALS_INDEX);
  return globals;
}

/** Pushes the table of replacement functions that PRELUDE receives as `host`. */
function pushHost(lua: LuaState, next: number): void {
  lua.newTable(0, 32);
  for (const [name, run] of Object.entries({ ...HOST, ...PROTECTED_CALLS, ...COROUTINE_CALLS })) {
    lua.pushFunction(run);
    lua.setField(-2, name);
  }
  lua.pushNil();
  lua.getGlobal('error');
  lua.pushGuarded(raiseAtLevel, 'several');
  lua.setField(-2, 'error');
  for (const [name, run] of Object.entries(GUARDS)) {
    // Push next() as the guarded function's upvalue, because pairs() returns that as its iterator.
    lua.pushRef(next);
    lua.getGlobal(name in TABLE_GUARDS ? 'table' : '_G');
    lua.getField(-1, name);
    lua.remove(-2);
    lua.pushGuarded(run, 'metatable');
    lua.setField(-2, name);
  }
}

/** Switches the globals that function libraries see, between loading and running. */
export class FunctionGlobals {
  readonly #lua: LuaState;
  readonly #globals: number;
  readonly #metatable: number;
  readonly #library: number;

  /**
   * Replaces the locked script globals with those for functions. Pops the libraries' `redis` table. @param globals a
   * reference to the script globals.
   */
  constructor(lua: LuaState, globals: number) {
    this.#lua = lua;
    this.#globals = globals;
    const api = lua.ref();
    if (lua.load(FUNCTION_PRELUDE, '@function_globals') !== LuaStatus.ok)
      throw new Error(`${lua.toBytes(-1)}`);
    lua.pushRef(globals);
    lua.pushRef(api);
    lua.unref(api);
    for (const run of [HOST.nonexistent, HOST.readonly, lock]) lua.pushFunction(run as HostFunction);
    if (lua.protectedCall(5, 3) !== LuaStatus.ok) throw new Error(`${lua.toBytes(-1)}`);
    this.#library = lua.ref();
    this.#metatable = lua.ref();
    lua.replace(GLOBALS_INDEX);
  }

  /** Selects the globals for loading a library, or for running functions. */
  show(what: 'library' | 'function'): void {
    const lua = this.#lua;
    lua.pushRef(this.#metatable);
    lua.pushBytes('__index');
    lua.pushRef(what === 'library' ? this.#library : this.#globals);
    lua.rawSet(-3);
    lua.pop();
  }
}

const HOST: Readonly<Record<string, HostFunction>> = {
  readonly: () => {
    throw new LuaError(READONLY);
  },
  nonexistent: (lua) => {
    if (lua.top !== 2) throw new LuaError('Wrong number of arguments to luaProtectedTableError');
    const name = lua.toBytes(-1);
    if (name === null)
      throw new LuaError('Second argument to luaProtectedTableError must be a string or number');
    throw new LuaError(`Script attempted to access nonexistent global variable '${name}'`);
  },
  loadstring: (lua) => {
    const source = lua.checkBytes(1);
    return pushChunk(lua, source, lua.type(2) <= LuaType.nil ? source : lua.checkBytes(2));
  },
  load: (lua) => {
    const name = lua.type(2) <= LuaType.nil ? '=(load)' : lua.checkBytes(2);
    lua.checkType(1, LuaType.function);
    const { load, asText } = ownOf(lua);
    lua.pushRef(load);
    lua.pushRef(asText);
    lua.pushValue(1);
    lua.call(1, 1);
    lua.pushBytes(name);
    lua.call(2, 2);
    // Lua takes this error's position from the caller of load(), which is now our wrapper. Add the script's position
    // instead.
    if (lua.type(-1) !== LuaType.string || lua.toBytes(-1) !== BAD_PIECE) return 2;
    lua.pushPlace(1);
    lua.pushBytes(`${lua.toBytes(-1) ?? ''}${BAD_PIECE}`);
    lua.pushNil();
    lua.insert(-2);
    return 2;
  },
};

/** Guards for the `table` functions that bypass metatables; see GUARDS. */
const TABLE_GUARDS: Readonly<Record<string, HostFunction>> = {
  insert: (lua) => {
    const isCall = lua.top === 2 || (lua.top === 3 && lua.isNumeric(2));
    return isCall ? refuseLocked(lua) : CALL_ORIGINAL;
  },
  foreach: (lua) => {
    if (lockOf(lua, 1) === undefined) return CALL_ORIGINAL;
    pushCopy(lua);
    lua.replace(1);
    return CALL_ORIGINAL;
  },
};

/** Make the functions that bypass metatables respect read-only tables. Invalid calls are left to Lua's own errors. */
const GUARDS: Readonly<Record<string, HostFunction>> = {
  ...TABLE_GUARDS,
  getmetatable: (lua) => {
    const found = lockOf(lua, 1);
    if (found === undefined) return CALL_ORIGINAL;
    if (found.metatable === null) lua.pushNil();
    else lua.pushRef(found.metatable);
    return 1;
  },
  setmetatable: (lua) => {
    const type = lua.type(2);
    return type === LuaType.nil || type === LuaType.table ? refuseLocked(lua) : CALL_ORIGINAL;
  },
  rawget: showInner,
  rawset: (lua) => (lua.top < 3 ? CALL_ORIGINAL : refuseLocked(lua)),
  next: showInner,
  pairs: (lua) => {
    if (lockOf(lua, 1) === undefined) return CALL_ORIGINAL;
    lua.pushRef(ownOf(lua).next);
    // Lua's own next() runs the loop and gets a copy, because the real table would be writable.
    pushCopy(lua);
    lua.pushNil();
    return 3;
  },
};

function ownOf(lua: LuaState): OwnFunctions {
  return ownFunctions.get(lua) as OwnFunctions;
}

/** Compiles a chunk. Pushes the function, or nil and the error. */
function pushChunk(lua: LuaState, source: ByteString, name: ByteString): number {
  if (lua.load(source, name) === LuaStatus.ok) return 1;
  lua.pushNil();
  lua.insert(-2);
  return 2;
}

/** lock(outer, inner, metatable) records that `outer` is the proxy of `inner`. */
function lock(lua: LuaState): number {
  const identity = lua.identity(1);
  lua.pushValue(2);
  const inner = lua.ref();
  let metatable: number | null = null;
  if (lua.type(3) === LuaType.table) {
    lua.pushValue(3);
    metatable = lua.ref();
  }
  locksOf.get(lua)?.set(identity, { inner, metatable });
  lua.behind.set(identity, lua.identity(2));
  return 0;
}

function lockOf(lua: LuaState, index: number): Lock | undefined {
  return lua.type(index) === LuaType.table ? locksOf.get(lua)?.get(lua.identity(index)) : undefined;
}

/** If argument 1 is the proxy of a read-only table, replaces it with that table. */
function showInner(lua: LuaState): number {
  const found = lockOf(lua, 1);
  if (found !== undefined) {
    lua.pushRef(found.inner);
    lua.replace(1);
  }
  return CALL_ORIGINAL;
}

/**
 * Raises the read-only error if argument 1 is a proxy. Like the interpreter's own errors inside a C function, it has no
 * script position.
 */
function refuseLocked(lua: LuaState): number {
  if (lockOf(lua, 1) === undefined) return CALL_ORIGINAL;
  lua.pushBytes(READONLY satisfies ByteString);
  throw new LuaErrorValue();
}

function pushCopy(lua: LuaState): void {
  showInner(lua);
  lua.newTable();
  lua.pushNil();
  while (lua.next(1)) {
    lua.pushValue(-2);
    lua.insert(-2);
    lua.rawSet(-4);
  }
}
