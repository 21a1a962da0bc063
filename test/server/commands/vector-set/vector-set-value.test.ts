import { describe, expect, it } from 'vitest';
import { VectorSetValue } from '../../../../src/server/modules/vector-set/vector-set-value.js';
import { Random } from '../../../../src/server/time/random.js';
import { SEED } from '../../../support/seed.js';

describe('VectorSetValue', () => {
  it('keeps its names sorted, and finds the same nearest elements as a sort of all', () => {
    const random = new Random(SEED);
    const set = new VectorSetValue({ dimensions: 2, inputDimensions: 0, quantization: 'f32', links: 16 });
    const anyVector = () => set.vectorOf(Float32Array.of(1 + random.below(4), random.below(4)));
    for (let step = 0; step < 1000; step++) {
      const name = `e${random.below(200)}`;
      if (random.below(3) === 0) set.delete(name);
      else set.set(name, anyVector());
      if (step % 50 !== 49) continue;
      const sorted = set.sortedNames().slice(0, Number.POSITIVE_INFINITY);
      expect(sorted.map(({ member }) => member)).toEqual([...set.names()].sort());
      const [target, count] = [anyVector(), 1 + random.below(20)];
      expect(set.nearest(target, count, () => true)).toEqual(
        set.nearest(target, set.size, () => true).slice(0, count),
      );
    }
  });
});
