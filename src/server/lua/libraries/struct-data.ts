/** The input of struct.unpack, read in place from Lua's memory. */
import { LuaError } from '../engine.js';
import type { LuaState } from '../state.js';
import { LibraryBuffers } from './workspace.js';

export class StructData {
  readonly #lua: LuaState;
  readonly #workspace: LibraryBuffers;
  readonly #argument: number;
  readonly #pointer: number;
  readonly #length: number;

  /** Raises Lua's error unless the argument is a string or number. */
  constructor(lua: LuaState, argument: number) {
    const { engine } = lua;
    this.#lua = lua;
    this.#workspace = LibraryBuffers.of(lua);
    this.#argument = argument;
    this.#pointer = engine.exports.luaL_checklstring(lua.thread, argument, engine.out);
    this.#length = engine.word(engine.out);
  }

  /** Raises an error unless `size` bytes lie at `position`. */
  check(position: number, size: number): void {
    if (size >= 0 && position >= 0 && position + size <= this.#length) return;
    this.#lua.argumentError(this.#argument, 'data string too short');
  }

  byte(position: number): number {
    return this.#workspace.memory.bytes[this.#pointer + position]!;
  }

  push(position: number, length: number): void {
    this.#lua.engine.exports.lua_pushlstring(this.#lua.thread, this.#pointer + position, length);
  }

  /** The number of bytes from `position` to the next NUL. */
  lengthUpToZero(position: number): number {
    const start = this.#pointer + position;
    const end = this.#workspace.memory.bytes.subarray(start, this.#pointer + this.#length).indexOf(0);
    if (end < 0) throw new LuaError('unfinished string in data');
    return end;
  }
}
