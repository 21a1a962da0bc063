/** What a Lua state needs of the interpreter that it lives in. LuaEngine in engine.ts implements it. */
import type { SliceableBuffer } from '../resp/byte-string.js';
import type { ValueMemory } from './value-memory.js';
import type { LinkedLua } from './wasm-module.js';

export interface Interpreter<State> extends LinkedLua {
  isBroken: boolean;
  readonly out: number;
  readonly scratch: number;
  readonly memory: ValueMemory;
  readonly buffer: SliceableBuffer;
  forget(state: State): void;
  word(pointer: number): number;
  withBytes<T>(bytes: string, use: (pointer: number, length: number) => T): T;
  name(text: string): number;
  idOf(run: (lua: State) => number): number;
  expectResume(thread: number): void;
  setErrorHandler(thread: number, index: number): void;
  setBaseCalls(thread: number, calls: number): void;
  callDepthOf(thread: number): number;
  isInC(thread: number): boolean;
  callsOf(thread: number): number;
}
