/** os.clock(), the only part of `os` that newer releases give to scripts. */

import type { LuaState } from '../lua/state.js';
import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import { hostEnvironmentOf } from './environment-of.js';

const hasClock = since({ redis: '7.4', valkey: '8.0' });

/** The script's real running time in seconds. Virtual time would never end a loop that waits for this clock. */
function clock(lua: LuaState): number {
  lua.pushNumber(hostEnvironmentOf(lua).run.elapsedMs / 1000);
  return 1;
}

export function openClock(lua: LuaState, version: RedisVersion): void {
  if (hasClock(version)) {
    lua.newTable(0, 1);
    lua.pushFunction(clock);
    lua.setField(-2, 'clock');
  } else {
    lua.pushNil();
  }
  lua.setGlobal('os');
}
