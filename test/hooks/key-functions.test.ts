/** README's first test takes a hook and a key function from one entry, whichever runner it is ported to. */
import { expect, it } from 'vitest';
import * as keys from '../../fixtures/keys.js';
import * as hooks from '../../src/hooks/hooks.js';
import * as main from '../../src/index.js';

it('the hooks entry exports every key helper of the main entry, such as keyForSlot()', () => {
  const names = Object.keys(keys).filter((name) => name in main);
  expect(names).toContain('keyForSlot');
  for (const name of names) expect(Reflect.get(hooks, name), name).toBe(Reflect.get(main, name));
});
