/** Calls that run into bugs of Redis 6.2.6, which our nodes do not reproduce. */
const BUGS = [
  // Signed integers overflow.
  /^EXPIRE(AT)? \S+ -?\d{16,}$/,
  /^DECRBY \S+ -9223372036854775808$/,
  /^(HRANDFIELD|[SZ]RANDMEMBER) \S+ -?\d{19}/,
  // It leaves an empty hash behind.
  /^HINCRBYFLOAT .* [+-]?inf(inity)?$/is,
];

export function hitsBugOfRedis6(call: readonly string[]): boolean {
  return BUGS.some((bug) => bug.test(call.join(' ')));
}
