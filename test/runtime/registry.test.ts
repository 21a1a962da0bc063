import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cataloguePage, PAGE } from '../../scripts/generate/catalogue/page.js';
import { addPatchHandler, addReplacement } from '../../src/runtime/registry.js';

const plain = (): string => '';
const marking = (owner: object, mark: unknown) =>
  addPatchHandler(owner, 'run', (next, self, args) => `${mark}${next.apply(self, args)}`);
const orders = fc.shuffledSubarray([0, 1, 2, 3], { minLength: 4 });

describe('the registry of patched Node.js functions', () => {
  it('installs one wrapper for all patches of a function, and lets them be removed in any order', () => {
    fc.assert(
      fc.property(orders, fc.boolean(), (order, isInherited) => {
        const owner: { run(): string } = isInherited ? Object.create({ run: plain }) : { run: plain };
        const before = Object.getOwnPropertyDescriptors(owner);
        const leaves = [0, 1, 2, 3].map((mark) => marking(owner, mark));
        const wrapper = owner.run;
        let expected = '3210';
        for (const mark of order) {
          expect([owner.run, owner.run()]).toEqual([wrapper, expected]);
          leaves[mark]?.();
          expected = expected.replace(String(mark), '');
        }
        expect(Object.getOwnPropertyDescriptors(owner)).toEqual(before);
      }),
    );
  });

  it('gives a property its newest replacement, and restores the original after removals in any order', () => {
    fc.assert(
      fc.property(orders, (order) => {
        const owner = { value: -1 };
        const ends = [0, 1, 2, 3].map((value) => addReplacement(owner, 'value', { value, writable: true }));
        for (const [index, value] of order.entries()) {
          ends[value]?.();
          expect(owner.value).toBe(Math.max(-1, ...order.slice(index + 1)));
        }
      }),
    );
  });

  it('keeps the last patch working in a saved reference to the wrapper, after that patch is removed', () => {
    const owner = { run: plain };
    const leave = marking(owner, 'a');
    const saved = owner.run;
    leave();
    expect([saved(), owner.run()]).toEqual(['a', '']);
  });

  it("leaves a test's spy in place when a patch is removed, and later removes the wrapper that the spy restores", () => {
    const owner = { run: plain };
    const leave = marking(owner, 'a');
    const found = owner.run;
    owner.run = () => `spy${found()}`;
    leave();
    expect(owner.run()).toBe('spy');
    owner.run = found;
    marking(owner, 'b')();
    expect(owner.run).toBe(plain);
  });

  it('patches a function again after other code has restored the original', () => {
    const owner = { run: plain };
    marking(owner, 'a');
    owner.run = plain;
    marking(owner, 'b');
    expect(owner.run()).toBe('ba');
  });
});

it("the manual's list of replaced Node.js functions is up to date (npm run catalogue:generate)", () => {
  expect(readFileSync(join(import.meta.dirname, '../..', PAGE), 'utf8')).toBe(cataloguePage());
});
