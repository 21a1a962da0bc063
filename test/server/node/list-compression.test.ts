/** What list-compress-depth saves. */
import { expect, it } from 'vitest';
import { NodeEnvironment } from './world.js';

function memoryUsage(depth: number): number {
  const machine = new NodeEnvironment().start({
    config: { 'list-compress-depth': depth, 'list-max-listpack-size': 2 },
  });
  for (let element = 0; element < 10; element++) machine.ask(`RPUSH list ${'x'.repeat(500)}`);
  return Number(machine.ask('MEMORY USAGE list').slice(1));
}

it('MEMORY USAGE counts the quicklist nodes beyond list-compress-depth as compressed', () => {
  // The list has five quicklist nodes. Each further level of depth leaves one more node at each end uncompressed.
  const [none, one, two, three] = [0, 1, 2, 3].map(memoryUsage);
  expect(one).toBeLessThan(two! - 1500);
  expect(two).toBeLessThan(none! - 800);
  expect(three).toBe(none);
});
