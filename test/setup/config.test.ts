import { expect, it } from 'vitest';
import { useServer } from '../../src/hooks/hooks.js';
import { serverTest } from '../../src/hooks/vitest.js';
import { redisTestCluster, withRedisTestCluster } from '../../src/setup/config/config.js';

it.each<[string, () => unknown, RegExp]>([
  ['the plugin with options of the nodes', () => redisTestCluster({ cluster: {} } as never), /package\.json/],
  ['the plugin with a list of files', () => redisTestCluster({ setupFile: [] } as never), /path of a file/],
  ['the wrapper with a path', () => withRedisTestCluster('jest.json' as never), /Jest's configuration/],
  ['a hook with a URL in passThrough', () => useServer({ passThrough: ['redis://cache'] }), /not a URL/],
  ['a fixture with a port in passThrough', () => serverTest({ passThrough: ['6379'] }), /host and a port/],
])('%s throws INVALID_ARGUMENT', (_, call, message) => {
  expect(call).toThrow(
    expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(message) }),
  );
});
