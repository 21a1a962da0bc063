/**
 * The 64-bit XXH3 hash without a seed, for the string digests that DIGEST returns.
 * https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md
 */

const SECRET = Buffer.from(
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
    'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
    'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
    '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e',
  'hex',
);

const PRIME32_1 = 0x9e3779b1n;
const PRIME32_2 = 0x85ebca77n;
const PRIME32_3 = 0xc2b2ae3dn;
const PRIME64_1 = 0x9e3779b185ebca87n;
const PRIME64_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME64_3 = 0x165667b19e3779f9n;
const PRIME64_4 = 0x85ebca77c2b2ae63n;
const PRIME64_5 = 0x27d4eb2f165667c5n;
const MIX_1 = 0x165667919e3779f9n;
const MIX_2 = 0x9fb21c651e98df25n;

const STRIPE_BYTES = 64;
const STRIPES_PER_BLOCK = 16;
const BLOCK_BYTES = STRIPE_BYTES * STRIPES_PER_BLOCK;
/** The offset of the secret's last stripe, which is used at the end of a block. */
const LAST_SECRET = SECRET.length - STRIPE_BYTES;
const LOW_HALF = 0xffffffffn;

/** @returns an unsigned integer of 64 bits. */
export function xxh3(message: Uint8Array): bigint {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.byteLength);
  const { length } = bytes;
  if (length > 240) return ofLong(bytes);
  if (length > 128) return ofUpTo240(bytes);
  if (length > 16) return ofUpTo128(bytes);
  if (length > 8) return ofUpTo16(bytes);
  if (length > 3) return ofUpTo8(bytes);
  return avalancheOfXxh64(length === 0 ? secret(56) ^ secret(64) : combined(bytes));
}

function combined(bytes: Buffer): bigint {
  const { length } = bytes;
  const word = (bytes[0]! << 16) | (bytes[length >> 1]! << 24) | bytes[length - 1]! | (length << 8);
  return BigInt(word >>> 0) ^ BigInt((SECRET.readUInt32LE(0) ^ SECRET.readUInt32LE(4)) >>> 0);
}

function ofUpTo8(bytes: Buffer): bigint {
  const { length } = bytes;
  const input = BigInt(bytes.readUInt32LE(length - 4)) + (BigInt(bytes.readUInt32LE(0)) << 32n);
  let hash = input ^ secret(8) ^ secret(16);
  hash = wrap((hash ^ rotated(hash, 49n) ^ rotated(hash, 24n)) * MIX_2);
  hash = wrap((hash ^ ((hash >> 35n) + BigInt(length))) * MIX_2);
  return hash ^ (hash >> 28n);
}

function ofUpTo16(bytes: Buffer): bigint {
  const low = bytes.readBigUInt64LE(0) ^ secret(24) ^ secret(32);
  const high = bytes.readBigUInt64LE(bytes.length - 8) ^ secret(40) ^ secret(48);
  const swapped = Buffer.alloc(8);
  swapped.writeBigUInt64LE(low);
  return avalanche(wrap(BigInt(bytes.length) + swapped.readBigUInt64BE() + high + folded(low, high)));
}

function ofUpTo128(bytes: Buffer): bigint {
  const { length } = bytes;
  let sum = BigInt(length) * PRIME64_1;
  for (let step = Math.ceil(length / 32) - 1; step >= 0; step--) {
    sum += mixed(bytes, 16 * step, 32 * step) + mixed(bytes, length - 16 * (step + 1), 32 * step + 16);
  }
  return avalanche(wrap(sum));
}

function ofUpTo240(bytes: Buffer): bigint {
  const { length } = bytes;
  let sum = BigInt(length) * PRIME64_1;
  for (let round = 0; round < 8; round++) sum += mixed(bytes, 16 * round, 16 * round);
  sum = avalanche(wrap(sum));
  for (let round = 8; round < length >> 4; round++) sum += mixed(bytes, 16 * round, 16 * (round - 8) + 3);
  return avalanche(wrap(sum + mixed(bytes, length - 16, 136 - 17)));
}

function ofLong(bytes: Buffer): bigint {
  const { length } = bytes;
  const sums = [PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1];
  const lastBlock = Math.floor((length - 1) / BLOCK_BYTES) * BLOCK_BYTES;
  for (let stripe = 0; stripe < Math.floor((length - 1) / STRIPE_BYTES); stripe++) {
    const at = stripe * STRIPE_BYTES;
    addStripe(sums, bytes, at, 8 * (stripe % STRIPES_PER_BLOCK));
    if (at < lastBlock && stripe % STRIPES_PER_BLOCK === STRIPES_PER_BLOCK - 1) scramble(sums);
  }
  addStripe(sums, bytes, length - STRIPE_BYTES, LAST_SECRET - 7);
  let result = BigInt(length) * PRIME64_1;
  for (let pair = 0; pair < 4; pair++) {
    const low = sums[2 * pair]! ^ secret(11 + 16 * pair);
    const high = sums[2 * pair + 1]! ^ secret(19 + 16 * pair);
    result += folded(low, high);
  }
  return avalanche(wrap(result));
}

function addStripe(sums: bigint[], bytes: Buffer, at: number, secretAt: number): void {
  for (let lane = 0; lane < 8; lane++) {
    const data = bytes.readBigUInt64LE(at + 8 * lane);
    const keyed = data ^ secret(secretAt + 8 * lane);
    sums[lane ^ 1] = wrap(sums[lane ^ 1]! + data);
    sums[lane] = wrap(sums[lane]! + (keyed & LOW_HALF) * (keyed >> 32n));
  }
}

function scramble(sums: bigint[]): void {
  for (const [lane, sum] of sums.entries()) {
    sums[lane] = wrap((sum ^ (sum >> 47n) ^ secret(LAST_SECRET + 8 * lane)) * PRIME32_1);
  }
}

function mixed(bytes: Buffer, at: number, secretAt: number): bigint {
  return folded(
    bytes.readBigUInt64LE(at) ^ secret(secretAt),
    bytes.readBigUInt64LE(at + 8) ^ secret(secretAt + 8),
  );
}

/** XORs the two halves of the 128-bit product. */
function folded(one: bigint, other: bigint): bigint {
  const product = one * other;
  return wrap(product) ^ (product >> 64n);
}

function avalanche(hash: bigint): bigint {
  const mixedHash = wrap((hash ^ (hash >> 37n)) * MIX_1);
  return mixedHash ^ (mixedHash >> 32n);
}

function avalancheOfXxh64(hash: bigint): bigint {
  const first = wrap((hash ^ (hash >> 33n)) * PRIME64_2);
  const second = wrap((first ^ (first >> 29n)) * PRIME64_3);
  return second ^ (second >> 32n);
}

function secret(at: number): bigint {
  return SECRET.readBigUInt64LE(at);
}

function rotated(value: bigint, bits: bigint): bigint {
  return wrap(value << bits) | (value >> (64n - bits));
}

function wrap(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}
