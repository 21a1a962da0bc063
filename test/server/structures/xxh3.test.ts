import { expect, it } from 'vitest';
import { FakeNode } from '../commands/fake-node.js';

/** As Redis 8.6 answers. */
it.each([
  ['', '2d06800538d394c2'],
  ['v', 'f7042be43fb80714'],
  ['v5', '83f88d2dfb36bc4a'],
  ['12345', 'f34099ede96b5581'],
  ['a'.repeat(78), 'a13db409ff847723'],
])('DIGEST of %j is its XXH3', (value, digest) => {
  const node = new FakeNode({ version: '8.6' });
  node.run('SET', 'k', value);
  expect(node.run('DIGEST', 'k')).toBe(digest);
});
