/** The name of the Lua API in error messages: `redis`, or `server` in Valkey, which offers both. */
import { inValkey, perRelease } from '../releases/since.js';

export const luaApiNameOf = perRelease('redis', [inValkey, 'server']);
