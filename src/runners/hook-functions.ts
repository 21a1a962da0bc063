type Hook = (run: () => Promise<void>, ...rest: never[]) => unknown;

/**
 * The hooks of a test runner. You can pass `vitest`, `@vitest/runner`, `node:test`, or the globals of Jest or
 * Mocha.
 */
export interface TestHooks {
  /** Runs once before the tests: vitest and Jest. */
  readonly beforeAll?: Hook;
  /** Runs once before the tests: Mocha and node:test. */
  readonly before?: Hook;
  /** Runs once after the tests: vitest and Jest. */
  readonly afterAll?: Hook;
  /** Runs once after the tests: Mocha and node:test. */
  readonly after?: Hook;
  /** Runs before each test. */
  readonly beforeEach?: Hook;
  /** Runs after each test. Bun needs it to notice concurrent tests. */
  readonly afterEach?: Hook;
}
