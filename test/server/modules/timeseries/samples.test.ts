import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Samples } from '../../../../src/server/modules/timeseries/samples.js';

const END = 6000;

it('the sample store behaves like a sorted list, also across the boundaries of its blocks', () => {
  const time = fc.integer({ min: 0, max: END });
  const change = fc.tuple(fc.constantFrom('set', 'set', 'delete'), time, fc.integer({ min: 0, max: 1500 }));
  const property = fc.property(fc.array(change, { maxLength: 6 }), time, time, (changes, from, to) => {
    const [samples, model] = [new Samples(), new Map<number, number>()];
    const set = (at: number, value: number): void => {
      samples.set({ time: BigInt(at), value });
      model.set(at, value);
    };
    for (let at = 0; at < END; at += 2) set(at, 0);
    for (const [kind, first, length] of changes) {
      const times = Array.from({ length: length + 1 }, (_, index) => first + length - index);
      if (kind === 'set') for (const at of times) set(at, first);
      else
        expect(samples.delete({ from: BigInt(first), to: BigInt(first + length) })).toBe(
          times.filter((at) => model.delete(at)).length,
        );
    }
    const all = [...model].sort(([a], [b]) => a - b);
    const wanted = all.filter(([at]) => at >= from && at <= to).map(([at, value]) => `${at}=${value}`);
    const read = (isReversed: boolean) =>
      [...samples.copy().within({ from: BigInt(from), to: BigInt(to) }, isReversed)].map(
        ({ time: at, value }) => `${at}=${value}`,
      );
    expect(read(false).join()).toBe(wanted.join());
    expect(read(true).reverse().join()).toBe(wanted.join());
    expect([samples.size, samples.countBefore(BigInt(from))]).toEqual([
      all.length,
      all.filter(([at]) => at < from).length,
    ]);
  });
  fc.assert(property, { numRuns: 30 });
});
