/**
 * Caches the bytecode of sources that many states load, such as the function libraries that each rollback
 * restores.
 */
import type { ByteString } from '../resp/byte-string.js';
import { type LuaState, LuaStatus } from './state.js';

/** The cache starts anew when its sources and their bytecode exceed this size. */
const MAX_BYTES = 16 * 1024 * 1024;

export class CompiledChunks {
  readonly #newState: () => LuaState;
  readonly #bySource = new Map<ByteString, { readonly name: ByteString; readonly bytecode: ByteString }>();
  #bytes = 0;

  constructor(newState: () => LuaState) {
    this.#newState = newState;
  }

  /** Does what `lua.load()` does, but reuses the cached bytecode of a source. */
  load(lua: LuaState, source: ByteString, name: ByteString): number {
    const known = this.#bySource.get(source);
    const bytecode = known?.name === name ? known.bytecode : this.#compile(source, name);
    if (bytecode !== null) {
      if (lua.loadTrusted(bytecode, name) === LuaStatus.ok) return LuaStatus.ok;
      lua.pop();
    }
    // Compile the source itself, so that any error refers to it.
    return lua.load(source, name);
  }

  /** Compiles in a separate state, so that the memory of a node's state does not depend on what is cached. */
  #compile(source: ByteString, name: ByteString): ByteString | null {
    const lua = this.#newState();
    try {
      lua.openStandardLibraries();
      lua.getGlobal('string');
      lua.getField(-1, 'dump');
      if (lua.load(source, name) !== LuaStatus.ok || lua.protectedCall(1, 1) !== LuaStatus.ok) return null;
      const bytecode = lua.toBytes(-1) as ByteString;
      if (this.#bytes > MAX_BYTES) {
        this.#bySource.clear();
        this.#bytes = 0;
      }
      this.#bySource.set(source, { name, bytecode });
      this.#bytes += source.length + bytecode.length;
      return bytecode;
    } finally {
      lua.close();
    }
  }
}
