import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { perRealm } from '../../src/runtime/realm-state.js';

it('keeps the state of each realm when their globals get a common prototype', () => {
  const realms = [runInNewContext('globalThis'), runInNewContext('globalThis')];
  const prototype = {};
  for (const [index, globals] of realms.entries()) {
    perRealm(globals, 'test', () => index);
    Object.setPrototypeOf(globals, prototype);
  }
  expect(realms.map((globals) => perRealm(globals, 'test', () => -1))).toEqual([0, 1]);
});

it('keeps state from before and after the intrinsics are frozen', () => {
  const globals = runInNewContext('globalThis');
  perRealm(globals, 'before', () => 1);
  Object.freeze(globals.Reflect);
  perRealm(globals, 'after', () => 2);
  expect(['before', 'after'].map((name) => perRealm(globals, name, () => -1))).toEqual([1, 2]);
});
