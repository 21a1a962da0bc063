import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { perRealm } from '../../src/runtime/realm-state.js';

it('perRealm() keeps separate state for two vm contexts whose globals share a prototype', () => {
  const realms = [runInNewContext('globalThis'), runInNewContext('globalThis')];
  const prototype = {};
  for (const [index, globals] of realms.entries()) {
    perRealm(globals, 'test', () => index);
    Object.setPrototypeOf(globals, prototype);
  }
  expect(realms.map((globals) => perRealm(globals, 'test', () => -1))).toEqual([0, 1]);
});

it('perRealm() keeps state stored before and after the built-in Reflect object is frozen', () => {
  const globals = runInNewContext('globalThis');
  perRealm(globals, 'before', () => 1);
  Object.freeze(globals.Reflect);
  perRealm(globals, 'after', () => 2);
  expect(['before', 'after'].map((name) => perRealm(globals, name, () => -1))).toEqual([1, 2]);
});
