/**
 * Pushes a double to Lua, keeping the sign of a NaN. JavaScript has one NaN, but C prints `nan` and `-nan`.
 */
import type { LuaState } from '../state.js';
import { LibraryBuffers } from './workspace.js';

/** @param isNegative the sign bit of a NaN */
export function pushDouble(lua: LuaState, value: number, isNegative: boolean): void {
  lua.pushNumber(value);
  if (Number.isNaN(value)) LibraryBuffers.of(lua).memory.signNumberOnTop(lua.thread, isNegative);
}
