/** Builds the error tables that Redis gives to scripts. */
import type { LuaState } from '../lua/state.js';
import { until } from '../releases/since.js';
import { asCString, type ByteString } from '../resp/byte-string.js';
import { hostEnvironmentOf } from './environment-of.js';

/** Before Redis 7.0, script errors have no code, and are raised as strings. */
export const raisesErrorsAsStrings = until('7.0');

const LINE_ENDS = /^[\r\n]+|[\r\n]+$/g;

/**
 * Pushes an error as scripts see it, `{err = 'CODE text'}`. @param text `-CODE text`, or a text without a code, which
 * becomes ERR (luaPushErrorBuff of script_lua.c). Before Redis 7.0, the text gets the caller's position and no code.
 */
export function pushError(lua: LuaState, text: ByteString): void {
  const whole = asCString(text);
  if (raisesErrorsAsStrings(hostEnvironmentOf(lua).version)) {
    const caller = lua.activation(1);
    const line = whole.startsWith('-') ? `${whole}\r\n` : whole;
    pushErrorTable(lua, caller === null ? line : `${caller.source}: ${caller.line}: ${line}`);
    return;
  }
  let code = 'ERR';
  let message = whole;
  if (whole.startsWith('-')) {
    const space = whole.indexOf(' ');
    if (space >= 0) code = whole.slice(1, space);
    message = whole.slice(space < 0 ? 1 : space + 1);
  }
  pushErrorTable(lua, `${code} ${message.replace(LINE_ENDS, '')}`);
}

export function pushErrorTable(lua: LuaState, text: ByteString): void {
  lua.newTable(0, 1);
  lua.pushBytes(text);
  lua.setField(-2, 'err');
}

/** Marks the error table on top of the stack as already counted in INFO errorstats. Does nothing before Redis 7.0. */
export function markErrorCounted(lua: LuaState): void {
  if (raisesErrorsAsStrings(hostEnvironmentOf(lua).version)) return;
  lua.pushBoolean(true);
  lua.setField(-2, 'ignore_error_stats_update');
}
