/** The reset of useServer() and its siblings comes before everything that vitest runs for a test. */
import { aroundEach, describe, expect, it } from 'vitest';
import { useServer } from '../../src/hooks/vitest.js';

describe.for(['an automatic fixture', 'an aroundEach hook'])('%s', (kind) => {
  const servers = [useServer(), useServer()];
  const onAll = (command: string) =>
    Promise.all(servers.map(({ primary }) => primary.command(command, 'seed')));
  const seed = async (run: () => Promise<void>): Promise<void> => {
    await onAll('INCR');
    await run();
  };
  const isHook = kind === 'an aroundEach hook';
  if (isHook) aroundEach(seed);
  const test = it.extend<{ seeded: null }>({
    seeded: [({ task: _ }, use) => seed(() => use(null)), { auto: !isHook }],
  });

  test('runs after the reset of useServer(), so the test finds the keys that it wrote', {
    repeats: 1,
  }, async () => {
    expect(await onAll('GET')).toEqual(['1', '1']);
  });
});
