/**
 * Argument checks for library functions, like those of lauxlib.c, but with computed messages and 64-bit
 * integers.
 */
import { asCString, type ByteString } from '../../resp/byte-string.js';
import { LuaError } from '../engine.js';
import { type LuaState, LuaType } from '../state.js';
import { toLuaInteger } from './c-integers.js';

/** Raises "bad argument #n to 'name' (message)", for a message that is not constant. */
export function refuseArgument(lua: LuaState, argument: number, message: ByteString): never {
  const { lua_tolstring, luaL_argerror } = lua.engine.exports;
  lua.pushBytes(`${message}\0`);
  luaL_argerror(lua.thread, argument, lua_tolstring(lua.thread, -1, 0));
  throw new Error('luaL_argerror returned');
}

/** Like luaL_checkinteger with Redis's 64-bit lua_Integer, which our interpreter lacks. */
export function checkInteger(lua: LuaState, argument: number): number {
  return toLuaInteger(lua.checkNumber(argument));
}

export function optionalInteger(lua: LuaState, argument: number, otherwise: number): number {
  return lua.type(argument) <= LuaType.nil ? otherwise : checkInteger(lua, argument);
}

/** As luaL_checkoption: the index of the argument among the options. */
export function checkOption(lua: LuaState, argument: number, options: readonly string[]): number {
  const name = asCString(lua.checkBytes(argument));
  const index = options.indexOf(name);
  return index >= 0 ? index : refuseArgument(lua, argument, `invalid option '${name}'`);
}

/** Like luaL_checkstack: grows the stack, or raises an error. */
export function reserveStack(lua: LuaState, slots: number, message: string): void {
  if (!lua.reserve(slots)) throw new LuaError(`stack overflow (${message})`);
}
