/** The library cjson of Redis scripts, version 2.1.0 (lua_cjson.c). */

import { LuaError } from '../engine.js';
import { upvalue } from '../lua-api.js';
import type { HostFunction, LuaState } from '../state.js';
import { LuaType } from '../state.js';
import { checkInteger, checkOption, refuseArgument } from './arguments.js';
import { luaIntegerToInt32 } from './c-integers.js';
import { CjsonDecoder } from './cjson-decoder.js';
import { CjsonEncoder } from './cjson-encoder.js';
import { CJSON_SETTING, type CjsonSetting, CjsonSettings, SETTINGS_SIZE } from './cjson-settings.js';
import { LibraryBuffers } from './workspace.js';

const INT_MAX = 2 ** 31 - 1;
const SWITCH = ['off', 'on'] as const;
const INVALID_NUMBER_CHOICES = ['off', 'on', 'null'] as const;

/** Upvalue 1 is the host function's id, and upvalue 2 holds the module's settings. */
const SETTINGS_UPVALUE = upvalue(2);

/**
 * Pushes a new cjson module with its own settings.
 * @param canMarkArrays adds decode_array_with_array_mt(), with which a decoded empty array stays an array.
 */
export function pushCjson(lua: LuaState, canMarkArrays: boolean): void {
  const { lua_newuserdata, lua_pushlightuserdata, lua_pushnumber, lua_pushcclosure } = lua.engine.exports;
  lua.newTable();
  const settings = new CjsonSettings(lua.engine, lua_newuserdata(lua.thread, SETTINGS_SIZE));
  settings.reset();
  settings.set(CJSON_SETTING.canMarkArrays, canMarkArrays ? 1 : 0);
  for (const [name, run] of Object.entries(canMarkArrays ? { ...FUNCTIONS, ...MARKING } : FUNCTIONS)) {
    lua_pushnumber(lua.thread, lua.engine.idOf(run));
    lua.pushValue(-2);
    lua_pushcclosure(lua.thread, lua.engine.hostFunction, 2);
    lua.setField(-3, name);
  }
  lua.pop();
  lua_pushlightuserdata(lua.thread, 0);
  lua.setField(-2, 'null');
  lua.pushBytes('cjson');
  lua.setField(-2, '_NAME');
  lua.pushBytes('2.1.0');
  lua.setField(-2, '_VERSION');
}

function settingsOf(lua: LuaState): CjsonSettings {
  return new CjsonSettings(lua.engine, lua.engine.exports.lua_touserdata(lua.thread, SETTINGS_UPVALUE));
}

function encode(lua: LuaState): number {
  if (lua.top !== 1) lua.argumentError(1, 'expected 1 argument');
  const workspace = LibraryBuffers.of(lua);
  const { memory, out } = workspace;
  out.clear();
  new CjsonEncoder(memory, out, settingsOf(lua), lua.behind).write(memory.argument(lua.thread, 1));
  workspace.pushOutput(lua);
  return 1;
}

function decode(lua: LuaState): number {
  if (lua.top !== 1) lua.argumentError(1, 'expected 1 argument');
  const { engine, thread } = lua;
  const settings = settingsOf(lua);
  const pointer = engine.exports.luaL_checklstring(thread, 1, engine.out);
  // A copy, because the memory can grow while values are created. It includes Lua's trailing NUL.
  const input = new Uint8Array(engine.buffer.subarray(pointer, pointer + engine.word(engine.out) + 1));
  if (input.length > 2 && (input[0] === 0 || input[1] === 0)) {
    throw new LuaError('JSON parser does not support UTF-16 or UTF-32');
  }
  new CjsonDecoder(lua, input, pointer, {
    maxDepth: settings.get(CJSON_SETTING.decodeMaxDepth),
    acceptInvalidNumbers: settings.get(CJSON_SETTING.decodeInvalidNumbers) !== 0,
    marksArrays: settings.get(CJSON_SETTING.marksArrays) !== 0,
  }).decode();
  return 1;
}

/** Builds a configuration function, which sets or reads `count` settings. */
function configures(count: number, apply: (lua: LuaState, settings: CjsonSettings) => void): HostFunction {
  return (lua) => {
    if (lua.top > count) lua.argumentError(count + 1, 'found too many arguments');
    lua.top = count;
    apply(lua, settingsOf(lua));
    return count;
  };
}

function integerSetting(
  lua: LuaState,
  settings: CjsonSettings,
  argument: number,
  setting: CjsonSetting,
  min: number,
  max: number,
): void {
  if (lua.type(argument) !== LuaType.nil) {
    const value = luaIntegerToInt32(checkInteger(lua, argument));
    // Redis's error always names argument 1.
    if (value < min || value > max) refuseArgument(lua, 1, `expected integer between ${min} and ${max}`);
    settings.set(setting, value);
  }
  lua.pushNumber(settings.get(setting));
}

function choiceSetting(
  lua: LuaState,
  settings: CjsonSettings,
  argument: number,
  setting: CjsonSetting,
  options: readonly string[],
): void {
  const type = lua.type(argument);
  if (type === LuaType.boolean) settings.set(setting, lua.toBoolean(argument) ? 1 : 0);
  else if (type !== LuaType.nil) settings.set(setting, checkOption(lua, argument, options));
  const value = settings.get(setting);
  if (value <= 1) lua.pushBoolean(value === 1);
  else lua.pushBytes(options[value]!);
}

const FUNCTIONS: Readonly<Record<string, HostFunction>> = {
  encode,
  decode,
  encode_sparse_array: configures(3, (lua, settings) => {
    choiceSetting(lua, settings, 1, CJSON_SETTING.sparseConvert, SWITCH);
    integerSetting(lua, settings, 2, CJSON_SETTING.sparseRatio, 0, INT_MAX);
    integerSetting(lua, settings, 3, CJSON_SETTING.sparseSafe, 0, INT_MAX);
  }),
  encode_max_depth: configures(1, (lua, settings) => {
    integerSetting(lua, settings, 1, CJSON_SETTING.encodeMaxDepth, 1, INT_MAX);
  }),
  decode_max_depth: configures(1, (lua, settings) => {
    integerSetting(lua, settings, 1, CJSON_SETTING.decodeMaxDepth, 1, INT_MAX);
  }),
  encode_number_precision: configures(1, (lua, settings) => {
    integerSetting(lua, settings, 1, CJSON_SETTING.encodeNumberPrecision, 1, 14);
  }),
  // The setting is stored, but does not affect encoding.
  encode_keep_buffer: configures(1, (lua, settings) => {
    choiceSetting(lua, settings, 1, CJSON_SETTING.encodeKeepBuffer, SWITCH);
  }),
  encode_invalid_numbers: configures(1, (lua, settings) => {
    choiceSetting(lua, settings, 1, CJSON_SETTING.encodeInvalidNumbers, INVALID_NUMBER_CHOICES);
  }),
  decode_invalid_numbers: configures(1, (lua, settings) => {
    choiceSetting(lua, settings, 1, CJSON_SETTING.decodeInvalidNumbers, SWITCH);
  }),
  new: (lua) => {
    pushCjson(lua, settingsOf(lua).get(CJSON_SETTING.canMarkArrays) !== 0);
    return 1;
  },
};

const MARKING: Readonly<Record<string, HostFunction>> = {
  decode_array_with_array_mt: configures(1, (lua, settings) => {
    choiceSetting(lua, settings, 1, CJSON_SETTING.marksArrays, SWITCH);
  }),
};
