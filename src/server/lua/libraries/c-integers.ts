/** Converts doubles to integers as Redis does on x86-64. C leaves out-of-range results undefined. */

const TWO_63 = 2 ** 63;
const INT64_MIN = -(2n ** 63n);

/** C's cast to int64_t. */
export function toInt64(value: number): bigint {
  return value >= -TWO_63 && value < TWO_63 ? BigInt(Math.trunc(value)) : INT64_MIN;
}

/** C's cast to uint64_t. */
export function toUint64(value: number): bigint {
  if (!(value >= TWO_63)) return BigInt.asUintN(64, toInt64(value));
  return BigInt.asUintN(64, toInt64(value - TWO_63) ^ INT64_MIN);
}

/** C's cast to a 64-bit lua_Integer, returned as a double. That is exact up to 2^53, which suffices here. */
export function toLuaInteger(value: number): number {
  return value >= -TWO_63 && value < TWO_63 ? Math.trunc(value) : -TWO_63;
}

/** C's cast from lua_Integer to int. */
export function luaIntegerToInt32(value: number): number {
  return Number(BigInt.asIntN(32, toInt64(value)));
}
