/**
 * Finds the environment that belongs to a Lua state. The JavaScript functions that Lua calls need this, because all
 * states share them.
 */

import type { LuaState } from '../lua/state.js';
import type { RedisVersion } from '../releases/releases.js';
import type { ByteString } from '../resp/byte-string.js';
import type { CoroutineStack } from './coroutine-stack.js';
import type { LibraryFunction } from './function-libraries.js';
import type { LibraryError } from './library-error.js';
import type { Random48 } from './random48.js';
import type { LogLevel, ScriptRun } from './script-run.js';

/** The data of one Lua state, for the JavaScript functions that Lua calls. */
export interface HostEnvironment {
  readonly version: RedisVersion;
  readonly random: Random48;
  /** The functions registered so far by the library being loaded; null if none is loading. */
  readonly registered: Map<ByteString, LibraryFunction> | null;
  /** Records an error to report after the library has run. */
  refuseAtEnd(error: LibraryError): void;
  log(level: LogLevel, text: ByteString): void;
  readonly chain: CoroutineStack;
  /** Whether the running script was killed, or is being ended because it ran too long without yielding. */
  readonly isKilled: boolean;
  readonly run: ScriptRun;
}

export function attachEnvironment(lua: LuaState, environment: HostEnvironment): void {
  lua.attachment = environment;
}

export function hostEnvironmentOf(lua: LuaState): HostEnvironment {
  if (lua.attachment === null) throw new Error('a Lua state without an environment');
  return lua.attachment as HostEnvironment;
}
