/** Hands the clients and timers of a test's beforeEach hooks and fixtures to its virtual time. */
import type { RunnerTestSuite } from 'vitest';
import type { Deployment } from '../index.js';
import { mapFixtures, withSourceText } from '../runners/fixture-definitions.js';
import { setUpForVirtualTime, watchDatabasesOf } from '../session/test-setup.js';
import type { DeploymentProvider } from './vitest-deployment-provider.js';
import { currentTask, internals } from './vitest-internals.js';

/** The source of the deployment for each test that runs in virtual time, by vitest's task. */
const providers = new WeakMap<object, DeploymentProvider<Deployment>>();
const wrappedSuites = new WeakSet<RunnerTestSuite>();

/**
 * Wraps fixtures so that their clients and timers join the test's virtual time.
 * @param args the arguments of test.extend().
 * @param name the name of the deployment's fixture.
 */
export function wrapFixturesInVirtualTime(args: readonly unknown[], name: string): unknown[] {
  return mapFixtures(args, (fixture) =>
    withSourceText(String(fixture), (context, helpers) => {
      // A file- or worker-scoped fixture has the deployment in its context only if it depends on it, directly
      // or through other fixtures.
      const handle = Reflect.get(context, name) as Deployment | undefined;
      if (handle === undefined) return fixture(context, helpers);
      return setUpForVirtualTime(handle, (finish) => {
        const use = (value: unknown) => finish().then(() => (helpers as (value: unknown) => unknown)(value));
        return fixture(context, typeof helpers === 'function' ? (use as never) : helpers);
      });
    }),
  );
}

/** Makes the clients and timers of beforeEach hooks join virtual time, for the test that was declared last. */
export function wrapHooksInVirtualTime(provider: DeploymentProvider<Deployment>): void {
  const collector = internals.currentCollector();
  providers.set(collector.tasks.at(-1) as object, provider);
  const file = currentTask()?.file;
  if (file !== undefined) watchDatabasesOf(file);
  // The hooks are wrapped only when the suite starts, because more can be declared after the test.
  collector.on('beforeAll', wrapHooks);
}

function wrapHooks(suite: RunnerTestSuite): void {
  if (wrappedSuites.has(suite)) return;
  wrappedSuites.add(suite);
  const { beforeEach } = internals.hooksOf(suite);
  for (const [index, hook] of beforeEach.entries()) {
    const wrapped: typeof hook = (context, ...rest) => {
      const setUp = (): unknown => hook(context, ...rest);
      const reservation = providers.get(context.task)?.reservationOf(context);
      return reservation === undefined
        ? setUp()
        : reservation.handle.then((handle) => setUpForVirtualTime(handle, setUp));
    };
    // Vitest keeps the timeout of a hook's cleanup on the function.
    beforeEach[index] = Object.assign(wrapped, hook, { original: hook });
  }
  wrapHooks(suite.suite ?? suite.file);
}
