/** The libraries that Redis gives its scripts beside those of Lua (luaLoadLibraries of script_lua.c). */
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { GLOBALS_INDEX, type LuaState } from '../state.js';
import { pushBit } from './bit.js';
import { pushCjson } from './cjson.js';
import { pushCmsgpack } from './cmsgpack.js';
import { pushStruct } from './struct.js';

const marksArrays = since({ redis: '8.6.0' });

/** Sets the globals cjson, cmsgpack, struct and bit. */
export function openRedisLibraries(lua: LuaState, version: RedisVersion): void {
  pushCjson(lua, marksArrays(version));
  lua.setField(GLOBALS_INDEX, 'cjson');
  pushCmsgpack(lua);
  lua.setField(GLOBALS_INDEX, 'cmsgpack');
  pushStruct(lua);
  lua.setField(GLOBALS_INDEX, 'struct');
  pushBit(lua);
  lua.setField(GLOBALS_INDEX, 'bit');
}
