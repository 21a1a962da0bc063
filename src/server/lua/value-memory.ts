/**
 * Reads Lua values directly from the interpreter's memory (lobject.h of 32-bit Lua 5.1). For a table this is many times
 * faster than lua_next, and gives the same order.
 */
import { asBuffer, type ByteString, type SliceableBuffer } from '../resp/byte-string.js';

/** The layout of a Lua value (TValue): eight bytes for a number, or four for a pointer or boolean, then the type tag. */
const VALUE_SIZE = 16;
const VALUE_TAG = 8;
const NUMBER_TAG = 3;

/** Offsets in a Lua string (TString): its length, and its bytes after the header. */
const STRING_LENGTH = 12;
const STRING_HEADER = 16;

/** Offsets in a Table: log2 of the hash part's size, the metatable, the array and hash parts, the array part's size. */
const TABLE_LOG_NODES = 7;
const TABLE_METATABLE = 8;
const TABLE_ARRAY = 12;
const TABLE_NODES = 16;
const TABLE_ARRAY_SIZE = 28;

/** The layout of an entry (Node) in a table's hash part: the value, then the key. */
const NODE_SIZE = 32;
const NODE_KEY = 16;

/**
 * Offsets in a lua_State: the top of the stack, the running function's arguments, the global_State, the current CallInfo.
 */
const THREAD_TOP = 8;
const THREAD_BASE = 12;
const THREAD_GLOBAL = 16;
const THREAD_CALL = 20;

/** The offsets of the called function in a CallInfo, and of the upvalues in a C closure. */
const CALL_FUNCTION = 4;
const CLOSURE_UPVALUES = 24;

/** Strings up to this length are cached by address, because scripts repeat the same commands and keys. */
const KEPT_LENGTH = 64;
const KEPT_COUNT = 1024;
/** Strings lie at aligned addresses, so the cache index ignores this many low bits. */
const ALIGNMENT_BITS = 4;

/** The byte of a double that holds the sign; WebAssembly is little-endian. */
const SIGN_BYTE = 7;
const SIGN_BIT = 0x80;

/**
 * A view of the Lua values in memory. It is valid only until the interpreter's next allocation, because its memory may
 * move when it grows.
 */
export class ValueMemory {
  readonly bytes: SliceableBuffer;
  readonly #words: Uint32Array;
  readonly #doubles: Float64Array;

  /** Cached strings. A hit is compared with the bytes now at that address. */
  readonly #kept: (ByteString | undefined)[] = new Array(KEPT_COUNT).fill(undefined);

  constructor(memory: ArrayBuffer) {
    this.bytes = asBuffer(new Uint8Array(memory));
    this.#words = new Uint32Array(memory);
    this.#doubles = new Float64Array(memory);
  }

  /** The address of an argument of the host function in `thread`. The argument must exist. */
  argument(thread: number, argument: number): number {
    return this.#words[(thread + THREAD_BASE) >> 2]! + (argument - 1) * VALUE_SIZE;
  }

  argumentCount(thread: number): number {
    const words = this.#words;
    return (words[(thread + THREAD_TOP) >> 2]! - words[(thread + THREAD_BASE) >> 2]!) / VALUE_SIZE;
  }

  /** The address of the global_State, which all coroutines of a state share. */
  globalOf(thread: number): number {
    return this.#words[(thread + THREAD_GLOBAL) >> 2]!;
  }

  /** Reads a numeric upvalue of the C function running in `thread`; `index` starts at 1. */
  numericUpvalue(thread: number, index: number): number {
    const words = this.#words;
    const call = words[(thread + THREAD_CALL) >> 2]!;
    const closure = words[words[(call + CALL_FUNCTION) >> 2]! >> 2]!;
    return this.#doubles[(closure + CLOSURE_UPVALUES + (index - 1) * VALUE_SIZE) >> 3]!;
  }

  /** Pushes a number. The stack must have room; a function that Lua calls starts with 20 free slots. */
  pushNumber(thread: number, value: number): void {
    const words = this.#words;
    const top = words[(thread + THREAD_TOP) >> 2]!;
    this.#doubles[top >> 3] = value;
    words[(top + VALUE_TAG) >> 2] = NUMBER_TAG;
    words[(thread + THREAD_TOP) >> 2] = top + VALUE_SIZE;
  }

  /** Sets the sign bit of the number on top of the stack of `thread`. */
  signNumberOnTop(thread: number, isNegative: boolean): void {
    const sign = this.#words[(thread + THREAD_TOP) >> 2]! - VALUE_SIZE + SIGN_BYTE;
    this.bytes[sign] = (this.bytes[sign]! & ~SIGN_BIT) | (isNegative ? SIGN_BIT : 0);
  }

  tag(value: number): number {
    return this.#words[(value + VALUE_TAG) >> 2]!;
  }

  number(value: number): number {
    return this.#doubles[value >> 3]!;
  }

  /** Whether the sign bit is set, even for a NaN. */
  isNegative(value: number): boolean {
    return (this.bytes[value + SIGN_BYTE]! & SIGN_BIT) !== 0;
  }

  /** The address of a string or table; 0 or 1 for a boolean. */
  pointer(value: number): number {
    return this.#words[value >> 2]!;
  }

  stringStart(string: number): number {
    return string + STRING_HEADER;
  }

  stringLength(string: number): number {
    return this.#words[(string + STRING_LENGTH) >> 2]!;
  }

  hasMetatable(table: number): boolean {
    return this.metatable(table) !== 0;
  }

  /** The metatable's address; 0 if there is none. */
  metatable(table: number): number {
    return this.#words[(table + TABLE_METATABLE) >> 2]!;
  }

  text(string: number): ByteString {
    const { bytes } = this;
    const start = string + STRING_HEADER;
    const length = this.#words[(string + STRING_LENGTH) >> 2]!;
    if (length > KEPT_LENGTH) return bytes.latin1Slice(start, start + length);
    const place = (string >> ALIGNMENT_BITS) & (KEPT_COUNT - 1);
    const kept = this.#kept[place];
    if (kept !== undefined && kept.length === length) {
      let index = 0;
      while (index < length && kept.charCodeAt(index) === bytes[start + index]) index++;
      if (index === length) return kept;
    }
    const text = bytes.latin1Slice(start, start + length);
    this.#kept[place] = text;
    return text;
  }

  arraySize(table: number): number {
    return this.#words[(table + TABLE_ARRAY_SIZE) >> 2]!;
  }

  /** The address of the value at the zero-based `index` of the array part. */
  arrayValue(table: number, index: number): number {
    return this.#words[(table + TABLE_ARRAY) >> 2]! + index * VALUE_SIZE;
  }

  nodeCount(table: number): number {
    return 1 << this.bytes[table + TABLE_LOG_NODES]!;
  }

  /** The address of a node of the hash part, which is also the address of its value. */
  node(table: number, index: number): number {
    return this.#words[(table + TABLE_NODES) >> 2]! + index * NODE_SIZE;
  }

  nodeKey(node: number): number {
    return node + NODE_KEY;
  }
}
