import { describe, expect, it } from 'vitest';
import { Distance, distanceBetween } from '../../../src/server/structures/geo-distance.js';
import type { GeoPosition } from '../../../src/server/structures/geohash.js';
import { Random } from '../../../src/server/time/random.js';
import { SEED } from '../../support/seed.js';

describe('Distance', () => {
  const random = new Random(SEED);
  const upTo = (limit: number): number => (random.below(2_000_001) / 1_000_000 - 1) * limit;
  const near = ({ longitude, latitude }: GeoPosition, degrees: number): GeoPosition => ({
    longitude: longitude + upTo(degrees),
    latitude: latitude + upTo(degrees),
  });

  it.each([
    ['nearby', (from: GeoPosition) => near(from, 0.001)],
    ['distant', () => ({ longitude: upTo(180), latitude: upTo(85) })],
    [
      'opposite',
      (from: GeoPosition) => near({ longitude: from.longitude - 180, latitude: -from.latitude }, 1e-6),
    ],
  ])('compares like the exact distance between %s positions, down to the last digit', (_, placeFor) => {
    for (let round = 0; round < 500; round++) {
      const from = { longitude: 90 + upTo(90), latitude: upTo(85) };
      const to = placeFor(from);
      const meters = distanceBetween(from, to);
      const limits = [0.5, 1 - 2 ** -52, 1, 1 + 2 ** -52, 2].map((factor) => meters * factor);
      expect(limits.map((limit) => new Distance(from, to).exceeds(limit))).toEqual(
        limits.map((limit) => meters > limit),
      );
      const others = [to, near(to, 1e-13), near(to, 1e-6), placeFor(from)];
      expect(others.map((other) => new Distance(from, to).compare(new Distance(from, other)))).toEqual(
        others.map((other) => Math.sign(meters - distanceBetween(from, other))),
      );
    }
  });
});
