/** The Lua state of one node in which function libraries are loaded and their functions run (function_lua.c). */
import type { LuaEngine } from '../lua/engine.js';
import { HookMask, LuaStatus, LuaType } from '../lua/state.js';
import { asCString, type ByteString } from '../resp/byte-string.js';
import { type EnvironmentOptions, ScriptEnvironment } from './environment.js';
import type { LibraryFunction } from './function-libraries.js';
import { LibraryError } from './library-error.js';
import { pushLibraryApi, raise } from './redis-library.js';
import { FunctionGlobals } from './sandbox.js';
import type { LogLevel } from './script-run.js';

/** Instructions between timeout checks. */
const INTERRUPT_INTERVAL = 100_000;
const CHUNK_NAME = '@user_function';

export interface LibraryLoadOptions {
  /**
   * True for FUNCTION RESTORE and trial loads. Other nodes and later tests may restore the library too, so its bytecode
   * is cached.
   */
  readonly isRestored: boolean;
  /** Polled during the load. @returns true if it has taken too long. */
  isTimedOut(): boolean;
  log(level: LogLevel, text: ByteString): void;
}

export class FunctionEnvironment extends ScriptEnvironment {
  readonly #shown: FunctionGlobals;
  readonly #chunks: LuaEngine['chunks'];
  #load: LibraryLoadOptions | null = null;
  #refusedAtEnd: LibraryError | null = null;

  constructor(engine: LuaEngine, options: EnvironmentOptions) {
    super(engine, { ...options, forFunctions: true });
    this.#chunks = engine.chunks;
    pushLibraryApi(this.lua, options.version);
    this.#shown = new FunctionGlobals(this.lua, this.globals);
  }

  override log(level: LogLevel, text: ByteString): void {
    if (this.#load === null) super.log(level, text);
    else this.#load.log(level, text);
  }

  override refuseAtEnd(error: LibraryError): void {
    this.#refusedAtEnd ??= error;
  }

  /** Compiles and runs the code of a library. @returns the functions that it registered. Throws LibraryError. */
  loadLibrary(source: ByteString, load: LibraryLoadOptions): ReadonlyMap<ByteString, LibraryFunction> {
    const { lua } = this;
    const registered = new Map<ByteString, LibraryFunction>();
    this.#shown.show('library');
    this.registered = registered;
    this.#load = load;
    this.#refusedAtEnd = null;
    try {
      const compiled = load.isRestored
        ? this.#chunks.load(lua, source, CHUNK_NAME)
        : lua.load(source, CHUNK_NAME);
      if (compiled !== LuaStatus.ok) {
        throw new LibraryError(`Error compiling function: ${this.#popError('')}`);
      }
      lua.setHook(HookMask.count, INTERRUPT_INTERVAL);
      const status = lua.protectedCall(0, 0);
      lua.setHook(0, 0);
      if (status !== LuaStatus.ok) {
        throw new LibraryError(`Error registering functions: ${this.#popError('ERR ')}`);
      }
      if (this.#refusedAtEnd !== null) throw this.#refusedAtEnd;
      if (registered.size === 0) throw new LibraryError('No functions registered');
      return registered;
    } catch (error) {
      this.release(registered.values());
      throw error;
    } finally {
      this.#load = null;
      this.registered = null;
      this.#shown.show('function');
    }
  }

  release(functions: Iterable<LibraryFunction>): void {
    for (const { reference } of functions) this.lua.unref(reference);
  }

  protected override onHook(): void {
    if (this.#load === null) {
      super.onHook();
    } else if (this.#load.isTimedOut()) {
      // From now on every line raises an error, so that pcall() cannot swallow it.
      this.lua.setHook(HookMask.line, 0);
      raise(this.lua, 'FUNCTION LOAD timeout');
    }
  }

  /** Pops an error. @returns the `err` field of a table, or else the message prefixed with `code`. */
  #popError(code: string): ByteString {
    const { lua } = this;
    let text: ByteString | null;
    if (lua.type(-1) === LuaType.table) {
      lua.rawGetField(-1, 'err');
      text = lua.toBytes(-1);
      lua.pop();
    } else {
      const plain = lua.toBytes(-1);
      text = plain === null ? null : `${code}${plain}`;
    }
    lua.pop();
    return asCString(text ?? '(null)');
  }
}
