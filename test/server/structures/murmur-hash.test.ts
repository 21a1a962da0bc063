import { expect, it } from 'vitest';
import { Hash64, murmurHash64 } from '../../../src/server/structures/murmur-hash.js';
import { Random } from '../../../src/server/time/random.js';
import { SEED } from '../../support/seed.js';

/** MurmurHash64A as it is defined, in 64-bit arithmetic. */
function model(bytes: Buffer, seed: bigint): bigint {
  const times = (value: bigint): bigint => BigInt.asUintN(64, value * 0xc6a4a7935bd1e995n);
  const mix = (value: bigint): bigint => value ^ (value >> 47n);
  const padded = Buffer.concat([bytes, Buffer.alloc(8)]);
  let hash = seed ^ times(BigInt(bytes.length));
  for (let at = 0; at < bytes.length; at += 8) {
    const word = padded.readBigUInt64LE(at);
    hash = times(hash ^ (at + 8 <= bytes.length ? times(mix(times(word))) : word));
  }
  return mix(times(mix(hash)));
}

it('murmurHash64() gives the result of 64-bit arithmetic for any bytes, length and seed', () => {
  const random = new Random(SEED);
  let seed = new Hash64(0, 0);
  for (let round = 0; round < 2000; round++) {
    const bytes = Buffer.from(
      Array.from({ length: round % 40 }, () => (round % 7 === 0 ? 255 : random.below(256))),
    );
    const hash = murmurHash64(bytes.toString('latin1'), seed);
    expect(hash.toBigInt()).toBe(model(bytes, seed.toBigInt()));
    seed = hash;
  }
});
