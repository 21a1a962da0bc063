/** Decodes MessagePack to Lua values, with the error texts of Redis's cmsgpack.unpack (lua_cmsgpack.c). */

import { LuaError } from '../engine.js';
import type { LuaExports } from '../lua-api.js';
import type { LuaState } from '../state.js';
import { pushDouble } from './doubles.js';
import { MAX_STACK_SLOTS } from './stack-limit.js';
import { LibraryBuffers } from './workspace.js';

/** Lua's stack is grown by this many slots at a time. */
const SLOT_PORTION = 32;
const TWO_32 = 2 ** 32;

/** A table being filled. These form a linked list, because deep nesting would overflow the call stack. */
interface OpenTable {
  readonly isMap: boolean;
  /** The number of values left to read, including map keys. */
  remaining: number;
  index: number;
  /** The height of Lua's stack, including this table. */
  readonly slots: number;
  readonly outer: OpenTable | null;
}

export class CmsgpackUnpacker {
  readonly #lua: LuaState;
  readonly #api: LuaExports;
  /** The interpreter's memory, from which the input is read in place. */
  #bytes: Uint8Array;
  #view: DataView;
  readonly #start: number;
  readonly #end: number;
  #at: number;
  /** The height of Lua's stack, and its reserved capacity. */
  #slots: number;
  #room: number;

  /** Unpacks the `length` bytes at `pointer`, from `offset` on. */
  constructor(lua: LuaState, pointer: number, length: number, offset: number) {
    this.#lua = lua;
    this.#api = lua.engine.exports;
    this.#bytes = LibraryBuffers.of(lua).memory.bytes;
    this.#view = new DataView(this.#bytes.buffer);
    this.#start = pointer;
    this.#end = pointer + length;
    this.#at = pointer + offset;
    this.#slots = lua.top;
    this.#room = this.#slots;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  /** The input offset of the next value. */
  get offset(): number {
    return this.#at - this.#start;
  }

  /** Pushes the next value. Throws LuaError. */
  next(): void {
    const slots = this.#slots + 1;
    let open = this.#begin(null);
    while (open !== null) {
      // Redis would have the array index or the map key on the stack here.
      const hasKey = !open.isMap || open.remaining % 2 === 1;
      this.#slots = open.slots + (hasKey ? 1 : 0);
      const inner: OpenTable | null = this.#begin(open);
      open = inner === open ? this.#store(open) : inner;
    }
    this.#slots = slots;
  }

  /** Pushes a value, or opens its table. @returns the innermost open table. */
  #begin(outer: OpenTable | null): OpenTable | null {
    this.#need(1);
    this.#reserve('too many return values at once; use unpack_one or unpack_limit instead.');
    this.#slots++;
    // A view becomes empty when the interpreter's memory grows.
    if (this.#bytes.length === 0) {
      this.#bytes = LibraryBuffers.of(this.#lua).memory.bytes;
      this.#view = new DataView(this.#bytes.buffer);
    }
    const head = this.#bytes[this.#at]!;
    if (head >= 0x80 && head < 0x90) return this.#map(this.#take(0, head & 0xf), outer);
    if (head >= 0x90 && head < 0xa0) return this.#array(this.#take(0, head & 0xf), outer);
    if (head === 0xdc || head === 0xdd) return this.#array(this.#unsigned(2 * (head - 0xdb)), outer);
    if (head === 0xde || head === 0xdf) return this.#map(this.#unsigned(2 * (head - 0xdd)), outer);
    if (head < 0x80) this.#api.lua_pushnumber(this.#lua.thread, this.#take(0, head));
    else if (head >= 0xa0 && head < 0xc0) this.#string(this.#take(0, head & 0x1f));
    else if (head >= 0xe0) this.#api.lua_pushnumber(this.#lua.thread, this.#take(0, head - 0x100));
    else this.#scalar(head);
    return outer;
  }

  /** Moves the value on top of the stack into its table. @returns the innermost open table. */
  #store(innermost: OpenTable): OpenTable | null {
    const { thread } = this.#lua;
    let open: OpenTable | null = innermost;
    while (open !== null) {
      if (!open.isMap) this.#api.lua_rawseti(thread, -2, ++open.index);
      else if (open.remaining % 2 === 1) this.#api.lua_rawset(thread, -3);
      open.remaining--;
      if (open.remaining > 0) break;
      open = open.outer;
    }
    return open;
  }

  #scalar(head: number): void {
    const { thread } = this.#lua;
    const view = this.#view;
    const at = this.#at;
    switch (head) {
      case 0xc0:
        this.#at++;
        this.#api.lua_pushnil(thread);
        return;
      case 0xc2:
      case 0xc3:
        this.#at++;
        this.#api.lua_pushboolean(thread, head - 0xc2);
        return;
      case 0xca:
        this.#need(5);
        this.#at += 5;
        pushDouble(this.#lua, view.getFloat32(at + 1), view.getUint8(at + 1) >= 0x80);
        return;
      case 0xcb:
        this.#need(9);
        this.#at += 9;
        pushDouble(this.#lua, view.getFloat64(at + 1), view.getUint8(at + 1) >= 0x80);
        return;
      case 0xcc:
      case 0xcd:
      case 0xce:
        this.#api.lua_pushnumber(thread, this.#unsigned(2 ** (head - 0xcc)));
        return;
      // Redis reads uint64 (0xcf) as signed too.
      case 0xcf:
      case 0xd3:
        this.#need(9);
        this.#at += 9;
        this.#api.lua_pushnumber(thread, view.getInt32(at + 1) * TWO_32 + view.getUint32(at + 5));
        return;
      case 0xd0:
        this.#need(2);
        this.#api.lua_pushnumber(thread, this.#take(1, view.getInt8(at + 1)));
        return;
      case 0xd1:
        this.#need(3);
        this.#api.lua_pushnumber(thread, this.#take(2, view.getInt16(at + 1)));
        return;
      case 0xd2:
        this.#need(5);
        this.#api.lua_pushnumber(thread, this.#take(4, view.getInt32(at + 1)));
        return;
      case 0xd9:
      case 0xda:
      case 0xdb:
        this.#string(this.#unsigned(2 ** (head - 0xd9)));
        return;
      default:
        throw new LuaError('Bad data format in input.');
    }
  }

  /** Skips the type byte and `bytes` more. @returns `value`. */
  #take(bytes: number, value: number): number {
    this.#at += 1 + bytes;
    return value;
  }

  /** Reads the unsigned integer of 1, 2 or 4 bytes after the type byte. */
  #unsigned(size: number): number {
    this.#need(1 + size);
    const at = this.#at + 1;
    this.#at += 1 + size;
    const view = this.#view;
    if (size === 4) return view.getUint32(at);
    return size === 2 ? view.getUint16(at) : view.getUint8(at);
  }

  #string(length: number): void {
    this.#need(length);
    this.#api.lua_pushlstring(this.#lua.thread, this.#at, length);
    this.#at += length;
  }

  #array(length: number, outer: OpenTable | null): OpenTable | null {
    this.#api.lua_createtable(this.#lua.thread, 0, 0);
    this.#reserve('in function mp_decode_to_lua_array');
    if (length === 0) return outer;
    return { isMap: false, remaining: length, index: 0, slots: this.#slots, outer };
  }

  #map(length: number, outer: OpenTable | null): OpenTable | null {
    this.#api.lua_createtable(this.#lua.thread, 0, 0);
    if (length === 0) return outer;
    return { isMap: true, remaining: 2 * length, index: 0, slots: this.#slots, outer };
  }

  #need(bytes: number): void {
    if (this.#end - this.#at < bytes) throw new LuaError('Missing bytes in input.');
  }

  #reserve(message: string): void {
    if (this.#slots < this.#room) return;
    const portion = Math.min(SLOT_PORTION, MAX_STACK_SLOTS - this.#slots);
    if (portion < 1 || !this.#lua.reserve(portion)) {
      throw new LuaError(`stack overflow (${message})`);
    }
    this.#room = this.#slots + portion;
  }
}
