import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Bucket } from '../../../../src/server/modules/timeseries/bucket.js';
import {
  dropCheckpointsAfter,
  recomputeBucket,
} from '../../../../src/server/modules/timeseries/checkpoints.js';
import { Samples } from '../../../../src/server/modules/timeseries/samples.js';
import type { CompactionRule } from '../../../../src/server/modules/timeseries/series.js';

const SPAN = { from: 0n, to: 99_999n };

function start(count: number) {
  const samples = new Samples();
  for (let at = 0; at < count; at++) samples.set({ time: BigInt(at), value: at / 7 });
  const rule: CompactionRule = {
    destination: 'sums',
    aggregator: 'sum',
    duration: 100_000n,
    alignment: 0n,
    open: new Bucket(0n),
    hasBegun: true,
  };
  return { samples, rule };
}

it('bucket checkpoints give exactly the same totals as reading all samples, after any changes', () => {
  const change = fc.record({ time: fc.bigInt(0n, 400n), value: fc.option(fc.double({ min: -9, max: 9 })) });
  fc.assert(
    fc.property(fc.array(change), (changes) => {
      const { samples, rule } = start(300);
      for (const { time, value } of changes) {
        if (value === null) samples.delete({ from: time, to: time + 20n });
        else samples.set({ time, value });
        dropCheckpointsAfter(rule, time);
        const expected = new Bucket(0n);
        for (const sample of samples.within(SPAN)) expected.add(sample);
        expect(recomputeBucket(samples, rule, SPAN)).toEqual(expected);
      }
    }),
    { numRuns: 40 },
  );
});

it('reads few samples of a large bucket when the newest one is repeated', () => {
  const { samples, rule } = start(10_000);
  recomputeBucket(samples, rule, SPAN);
  let reads = 0;
  const counting: Pick<Samples, 'within'> = {
    *within(span) {
      for (const sample of samples.within(span)) {
        reads++;
        yield sample;
      }
    },
  };
  samples.set({ time: 9999n, value: 1 });
  dropCheckpointsAfter(rule, 9999n);
  expect(recomputeBucket(counting, rule, SPAN).count).toBe(10_000);
  expect(reads).toBeLessThan(100);
});
