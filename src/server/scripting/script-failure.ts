/** The reply to a script that failed: what it raised, and where (luaCallFunction of script_lua.c). */

import { type LuaStackFrame, type LuaState, LuaStatus, LuaType } from '../lua/state.js';
import type { RedisVersion } from '../releases/releases.js';
import { until } from '../releases/since.js';
import { asCString, type ByteString } from '../resp/byte-string.js';
import { ErrorReply } from '../resp/reply.js';
import { raisesErrorsAsStrings } from './lua-values.js';

const namesScript = until({ valkey: '9.1' });

/** The length limit of the message for a failure that is not a runtime error, such as running out of memory. */
const SHORT_MESSAGE = 100;

/**
 * Builds the reply from the error on top of the stack. The current thread must be the one that failed, with its
 * call stack intact.
 * @param name the script's SHA1, or the function's name.
 */
export function scriptErrorReply(
  lua: LuaState,
  status: number,
  name: string,
  version: RedisVersion,
): ErrorReply {
  if (status !== LuaStatus.runtimeError) {
    const message = asCString(lua.toBytes(-1) ?? 'execution failure').slice(0, SHORT_MESSAGE);
    return new ErrorReply(`ERR Error running script ${name}, ${message}`);
  }
  const place = placeOfFailure(lua);
  if (raisesErrorsAsStrings(version))
    return new ErrorReply(`ERR Error running script (call to f_${name}): ${plainFailure(lua, place)}`);
  const { text, counted } = describe(lua);
  const where =
    place === null
      ? ''
      : ` script: ${namesScript(version) ? `${name}, ` : ''}on ${place.source}:${place.line}.`;
  return new ErrorReply(text + where, counted);
}

/** The error handler of Redis 6.2 is a Lua function, which itself fails on anything but a string or a number. */
function plainFailure(lua: LuaState, place: LuaStackFrame | null): ByteString {
  const text = lua.toBytes(-1);
  if (text === null)
    return `@err_handler_def:8: err_handler_def:8: attempt to concatenate local 'err' (a ${TYPE_NAMES[lua.type(-1)]} value)`;
  return (place === null ? '' : `${place.source}:${place.line}: `) + asCString(text).replace(/\r?\n$/, '');
}

/** For an error in a C function, reports its caller, which is in the script. */
function placeOfFailure(lua: LuaState): LuaStackFrame | null {
  const failed = lua.activation(0);
  return failed?.what === 'C' ? lua.activation(1) : failed;
}

function describe(lua: LuaState): { text: ByteString; counted: boolean } {
  if (lua.type(-1) !== LuaType.table) return { text: `ERR ${asCString(textOf(lua))}`, counted: false };
  lua.rawGetField(-1, 'err');
  const text = asCString(lua.toBytes(-1) ?? 'ERR unknown error');
  lua.pop();
  lua.rawGetField(-1, 'ignore_error_stats_update');
  const counted = lua.type(-1) === LuaType.boolean && lua.toBoolean(-1);
  lua.pop();
  return { text, counted };
}

/** Converts the value on top of the stack like Lua's tostring(). */
function textOf(lua: LuaState): ByteString {
  switch (lua.type(-1)) {
    case LuaType.nil:
    case LuaType.none:
      return 'nil';
    case LuaType.boolean:
      return String(lua.toBoolean(-1));
    case LuaType.function:
    case LuaType.thread:
    case LuaType.userdata:
    case LuaType.lightUserdata:
      return `${TYPE_NAMES[lua.type(-1)]}: 0x${lua.identity(-1).toString(16)}`;
    default:
      return lua.toBytes(-1) ?? '';
  }
}

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [LuaType.nil]: 'nil',
  [LuaType.boolean]: 'boolean',
  [LuaType.table]: 'table',
  [LuaType.function]: 'function',
  [LuaType.thread]: 'thread',
  [LuaType.userdata]: 'userdata',
  [LuaType.lightUserdata]: 'userdata',
};
