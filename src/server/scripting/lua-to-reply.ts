/**
 * Converts a script's return value to a reply (luaReplyToRedisReply of script_lua.c).
 * https://redis.io/docs/latest/develop/interact/programmability/lua-api/#lua-to-redis-type-conversion
 */

import { type LuaState, LuaType } from '../lua/state.js';
import type { RedisVersion } from '../releases/releases.js';
import { asCString, type ByteString } from '../resp/byte-string.js';
import {
  BigNumberReply,
  DoubleReply,
  ErrorReply,
  FALSE,
  MapReply,
  RawReply,
  type Reply,
  SetReply,
  SimpleString,
  TRUE,
  VerbatimReply,
} from '../resp/reply.js';
import { encodeReply } from '../resp/reply-encoder.js';

const INT64_MIN = -(2n ** 63n);
const TWO_TO_63 = 2 ** 63;
const LINE_BREAKS = /[\r\n]/g;
const FORMAT_LENGTH = 3;

export interface ReturnConversionOptions {
  /** The protocol set by redis.setresp(). Only RESP3 has a boolean type. */
  readonly protocol: 2 | 3;
  /** The client's protocol, for deeply nested replies that are encoded directly. */
  readonly client: { readonly protocol: 2 | 3; readonly version: RedisVersion };
  /** Receives each error reply, at any depth. @param isCounted whether INFO errorstats already counts it. */
  onError(error: ErrorReply, isCounted: boolean): void;
}

/** Arrays nested deeper than this are encoded without recursion, because Lua's stack is deeper than JavaScript's. */
const DEEPEST_CALL = 100;

/** Pops the value on top of the stack, and converts it to a reply. */
export function popReply(lua: LuaState, style: ReturnConversionOptions): Reply {
  return new ReplyReader(lua, style).pop();
}

/** Converts a double as C does on x86: truncated, and INT64_MIN if out of range. */
function toInteger(value: number): number | bigint {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) return whole + 0;
  return whole >= -TWO_TO_63 && whole < TWO_TO_63 ? BigInt(whole) : INT64_MIN;
}

/** Represents a null reply in methods where null means "not a scalar". */
const NIL = Symbol('nil');

class ReplyReader {
  readonly #lua: LuaState;
  readonly #style: ReturnConversionOptions;
  #depth = 0;

  constructor(lua: LuaState, style: ReturnConversionOptions) {
    this.#lua = lua;
    this.#style = style;
  }

  pop(): Reply {
    const lua = this.#lua;
    if (!lua.reserve(4)) return this.#popBeyondLimit();
    this.#depth++;
    const reply = this.#scalar() ?? this.#container();
    this.#depth--;
    lua.pop();
    return reply === NIL ? null : reply;
  }

  #popBeyondLimit(): ErrorReply {
    this.#lua.pop();
    return this.#reported('ERR reached lua stack limit', false);
  }

  /** Converts the value on top of the stack; null if it is an array, map or set. */
  #scalar(): Exclude<Reply, null> | typeof NIL | null {
    const lua = this.#lua;
    switch (lua.type(-1)) {
      case LuaType.string:
        return lua.toBytes(-1) as ByteString;
      case LuaType.number:
        return toInteger(lua.toNumber(-1));
      case LuaType.boolean: {
        const value = lua.toBoolean(-1);
        if (this.#style.protocol === 3) return value ? TRUE : FALSE;
        return value ? 1 : NIL;
      }
      case LuaType.table:
        return this.#marked();
      default:
        return NIL;
    }
  }

  /** Converts a table with a special field such as `err` or `ok`. */
  #marked(): Exclude<Reply, null> | null {
    const lua = this.#lua;
    const error = stringField(lua, 'err');
    if (error !== null) return this.#reported(asCString(error), isCounted(lua));
    const status = stringField(lua, 'ok');
    if (status !== null) return new SimpleString(asCString(status).replace(LINE_BREAKS, ' '));
    const double = numberField(lua, 'double');
    if (double !== null) return new DoubleReply(double);
    const bigNumber = stringField(lua, 'big_number');
    if (bigNumber !== null) return new BigNumberReply(bigNumber.replace(LINE_BREAKS, ' '));
    return verbatimField(lua);
  }

  #container(): Reply {
    const lua = this.#lua;
    if (pushTableField(lua, 'map')) return this.#popMap();
    if (pushTableField(lua, 'set')) return this.#popSet();
    return this.#depth > DEEPEST_CALL ? new RawReply(this.#encodeArray()) : this.#array();
  }

  #array(): Reply {
    const lua = this.#lua;
    const items: Reply[] = [];
    for (let position = 1; ; position++) {
      lua.rawGetAt(-1, position);
      if (lua.type(-1) === LuaType.nil) break;
      items.push(this.pop());
    }
    lua.pop();
    return items;
  }

  #popMap(): Reply {
    const lua = this.#lua;
    const flat: Reply[] = [];
    lua.pushNil();
    while (lua.next(-2)) {
      lua.pushValue(-2);
      const key = this.pop();
      flat.push(key, this.pop());
    }
    lua.pop();
    return new MapReply(flat);
  }

  #popSet(): Reply {
    const lua = this.#lua;
    const items: Reply[] = [];
    lua.pushNil();
    while (lua.next(-2)) {
      lua.pop();
      lua.pushValue(-1);
      items.push(this.pop());
    }
    lua.pop();
    return new SetReply(items);
  }

  /** Encodes the array on top of the stack and its nested arrays, without recursion. Does not pop it. */
  #encodeArray(): ByteString {
    const lua = this.#lua;
    const out: ByteString[] = [''];
    const open = [{ header: 0, count: 0 }];
    for (;;) {
      const array = open[open.length - 1] as { header: number; count: number };
      lua.rawGetAt(-1, array.count + 1);
      if (lua.type(-1) === LuaType.nil) {
        lua.pop();
        out[array.header] = `*${array.count}\r\n`;
        open.pop();
        if (open.length === 0) return out.join('');
        lua.pop();
        continue;
      }
      array.count++;
      if (!lua.reserve(4)) {
        out.push(this.#encode(this.#popBeyondLimit()));
        continue;
      }
      const scalar = this.#scalar();
      if (scalar === null && !this.#isMapOrSet()) {
        open.push({ header: out.push('') - 1, count: 0 });
        continue;
      }
      out.push(this.#encode(scalar === NIL ? null : (scalar ?? this.#nestedMapOrSet())));
      lua.pop();
    }
  }

  #isMapOrSet(): boolean {
    const lua = this.#lua;
    const found = pushTableField(lua, 'map') || pushTableField(lua, 'set');
    if (found) lua.pop();
    return found;
  }

  #nestedMapOrSet(): Reply {
    if (this.#depth > 4 * DEEPEST_CALL) return this.#reported('ERR reached lua stack limit', false);
    this.#depth++;
    const reply = this.#container();
    this.#depth--;
    return reply;
  }

  #encode(reply: Reply): ByteString {
    return encodeReply(reply, this.#style.client.protocol, this.#style.client.version);
  }

  #reported(text: ByteString, counted: boolean): ErrorReply {
    const error = new ErrorReply(text.replace(/[\r\n]+$/, ''), true);
    this.#style.onError(error, counted);
    return error;
  }
}

/** Pushes the field only if it is a table. @returns whether it did. */
function pushTableField(lua: LuaState, name: string): boolean {
  lua.rawGetField(-1, name);
  if (lua.type(-1) === LuaType.table) return true;
  lua.pop();
  return false;
}

/** The field's value if it is a string; null otherwise, even for a number. */
function stringField(lua: LuaState, name: string): ByteString | null {
  lua.rawGetField(-1, name);
  const value = lua.type(-1) === LuaType.string ? lua.toBytes(-1) : null;
  lua.pop();
  return value;
}

function numberField(lua: LuaState, name: string): number | null {
  lua.rawGetField(-1, name);
  const value = lua.type(-1) === LuaType.number ? lua.toNumber(-1) : null;
  lua.pop();
  return value;
}

function verbatimField(lua: LuaState): VerbatimReply | null {
  if (!pushTableField(lua, 'verbatim_string')) return null;
  const format = stringField(lua, 'format');
  const text = format === null ? null : stringField(lua, 'string');
  lua.pop();
  if (format === null || text === null) return null;
  return new VerbatimReply(asCString(format).slice(0, FORMAT_LENGTH).padEnd(FORMAT_LENGTH, ' '), text);
}

function isCounted(lua: LuaState): boolean {
  lua.rawGetField(-1, 'ignore_error_stats_update');
  const counted = lua.type(-1) === LuaType.boolean && lua.toBoolean(-1);
  lua.pop();
  return counted;
}
