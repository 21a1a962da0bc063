/** A standalone server for a test file or a suite, started and stopped by the hooks of any test runner. */
import { Server, type ServerOptions, startServer } from '../index.js';
import { areHooks, type BetweenTests, type TestHooks } from './test-hooks.js';
import { startOptionsOf, useDeployment } from './use-deployment.js';

export interface UseServerOptions extends ServerOptions {
  /** What to do before each test: `'reset'` (default), `'flush'`, `'nothing'`, or reset and restore this snapshot. */
  readonly betweenTests?: BetweenTests;
}

/**
 * Starts a server before the tests, resets it before each, and stops it after the last. Call it at the top of a file or in a
 * describe block.
 *
 * @param options those of startServer(), and `betweenTests`.
 * @param hooks default: the global hooks (Jest, Mocha, vitest with `globals`).
 * @returns a proxy for the server. Use it only inside tests and hooks.
 * @throws RedisTestClusterError INVALID_ARGUMENT without hooks; NOT_STARTED when it is used too early.
 * @example
 * const server = useServer();
 * test('...', async () => { await new Redis(server.url).set('key', 'value'); });
 */
export function useServer(options?: UseServerOptions, hooks?: TestHooks): Server;
export function useServer(hooks: TestHooks, options?: UseServerOptions): Server;
export function useServer(...given: readonly (UseServerOptions | TestHooks | undefined)[]): Server {
  const hooks = given.find(areHooks);
  const { betweenTests = 'reset', ...options }: UseServerOptions = startOptionsOf(
    hooks,
    given.find((one) => one !== hooks),
  );
  return useDeployment('useServer()', Server.prototype, {
    hooks,
    betweenTests,
    example: 'useServer(hooks)',
    begin: () => startServer(options),
    end: (server) => server.stop(),
  });
}
