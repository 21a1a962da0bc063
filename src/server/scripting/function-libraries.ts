/** The function libraries that a node has, and their functions by name (functionsLibCtx of functions.c). */
import { asCString, type ByteString, toLowerAscii } from '../resp/byte-string.js';
import { LibraryError } from './library-error.js';
import type { ScriptFlag } from './shebang.js';

export interface LibraryFunction {
  readonly name: ByteString;
  readonly description: ByteString | null;
  readonly flags: ReadonlySet<ScriptFlag>;
  /** The registry reference to the Lua function, in the state that loaded the library. */
  readonly reference: number;
}

export interface FunctionLibrary {
  readonly name: ByteString;
  /** The source code, including the shebang line. */
  readonly code: ByteString;
  readonly functions: ReadonlyMap<ByteString, LibraryFunction>;
}

const NAME = /^[A-Za-z0-9_]+$/;

/** Throws LibraryError for an invalid name. Except in Valkey 8.1 and later, it says "Library names" even for a function. */
export function checkName(name: ByteString, what: 'Library' | 'Function' = 'Library'): void {
  if (NAME.test(name)) return;
  throw new LibraryError(
    `${what} names can only contain letters, numbers, or underscores(_) and must be at least one character long`,
  );
}

export class FunctionLibraries {
  readonly #libraries = new Map<ByteString, FunctionLibrary>();
  /** The functions of all libraries, by lowercase name. */
  readonly #functions = new Map<ByteString, LibraryFunction>();

  get size(): number {
    return this.#libraries.size;
  }

  get functionCount(): number {
    return this.#functions.size;
  }

  [Symbol.iterator](): Iterator<FunctionLibrary> {
    return this.#libraries.values();
  }

  get(name: ByteString): FunctionLibrary | undefined {
    return this.#libraries.get(name);
  }

  function(name: ByteString): LibraryFunction | undefined {
    return this.#functions.get(name) ?? this.#functions.get(toLowerAscii(name));
  }

  /** Throws LibraryError if another library already has one of the function names. */
  add(library: FunctionLibrary): void {
    this.#checkFunctions(library);
    this.#link(library);
  }

  remove(library: FunctionLibrary): void {
    this.#libraries.delete(library.name);
    for (const name of library.functions.keys()) this.#functions.delete(toLowerAscii(name));
  }

  /** Replaces a library of the same name. If add() throws LibraryError, the old one stays. */
  replace(old: FunctionLibrary, library: FunctionLibrary): void {
    this.remove(old);
    try {
      this.add(library);
    } catch (error) {
      this.#link(old);
      throw error;
    }
  }

  /**
   * Adds all libraries of `others`, or none. Throws LibraryError if a function name is taken, or if a library name is
   * taken and `replaces` is false. @returns the replaced libraries.
   */
  join(others: FunctionLibraries, replaces: boolean): FunctionLibrary[] {
    const replaced: FunctionLibrary[] = [];
    try {
      for (const { name } of others) {
        const old = this.get(name);
        if (old === undefined) continue;
        if (!replaces) throw new LibraryError(`Library ${asCString(name)} already exists`);
        this.remove(old);
        replaced.push(old);
      }
      for (const library of others) this.#checkFunctions(library);
    } catch (error) {
      for (const library of replaced) this.#link(library);
      throw error;
    }
    for (const library of others) this.#link(library);
    return replaced;
  }

  clear(): void {
    this.#libraries.clear();
    this.#functions.clear();
  }

  #link(library: FunctionLibrary): void {
    this.#libraries.set(library.name, library);
    for (const [name, each] of library.functions) this.#functions.set(toLowerAscii(name), each);
  }

  #checkFunctions(library: FunctionLibrary): void {
    for (const name of library.functions.keys()) {
      if (this.#functions.has(toLowerAscii(name))) {
        throw new LibraryError(`Function ${asCString(name)} already exists`);
      }
    }
  }
}
