/** Joins the setup entry's installation to the hooks of the runner. */
import { Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { RedisTestClusterError } from '../../base/error.js';
import { afterJestFile } from '../runners/in-jest.js';
import { hooksOf, type TestHooks } from '../test-hooks.js';
import { followParent, leaveParent } from './child.js';
import { Installation } from './installation.js';
import { ENTRY, readOptions } from './options.js';
import { findRunner, type MochaHooks, type Runner, unknownRunner, whenJestHasHooks } from './runner.js';

/** On an object that all sandboxes of this thread share, like the patches. A file that fails to load runs no hook to undo them. */
const CLOSE_LATEST = Symbol.for('redis-test-cluster.setup');

interface Installed {
  readonly installation: Installation;
  /** The file for which it was set up last, until its tests have ended. */
  pending: { readonly file: string | undefined } | null;
}

let installed: Installed | null = null;

export async function setUp(given: unknown, hooks: TestHooks | undefined): Promise<MochaHooks> {
  const mochaHooks: MochaHooks = { beforeAll: [], beforeEach: [], afterAll: [] };
  const runner = findRunner(hooks, mochaHooks);
  if (runner === 'child' && !followParent())
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `${ENTRY}: this thread cannot learn where the test's nodes are, because it shares the environment of its parent. Start it without SHARE_ENV, or with execArgv: [].`,
    );
  if (runner === 'child') return mochaHooks;
  const options = readOptions(
    given,
    typeof runner === 'object' && runner !== null ? runner.folder : process.cwd(),
  );
  if (runner === 'launcher') return mochaHooks;
  if (runner === null && options.virtualTime !== false) throw unknownRunner();
  const file = runner?.file;
  if (installed?.pending && installed.pending.file === file)
    throw new RedisTestClusterError(
      'IN_USE',
      `${ENTRY}: it has run for this file already. Use either the entry or your own setup file with setUpTests().`,
    );
  // Without isolation, the application's clients and timers live on into the next file.
  if (
    installed === null ||
    runner?.endsWithFile !== false ||
    !isDeepStrictEqual(installed.installation.options, options)
  ) {
    await closeLatest();
    leaveParent();
    const installation = await Installation.start(options);
    installed = { installation, pending: null };
    Reflect.set(Socket, CLOSE_LATEST, async () => {
      installed = null;
      await installation.close(await installation.hasClients());
    });
  }
  installed.pending = { file };
  const own = installed;
  if (runner?.isJest) whenJestHasHooks(runner.hooks, () => register(runner, own));
  else if (runner !== null) register(runner, own);
  return mochaHooks;
}

function register(runner: Runner, own: Installed): void {
  const { hooks, endsWithFile } = runner;
  const { installation } = own;
  const { around, beforeEach } = hooksOf(ENTRY, 'setUpTests(options, hooks)', hooks, 'reset');
  const end = async (): Promise<void> => {
    own.pending = null;
    installation.time.endTests();
    if (!endsWithFile || installed !== own) return;
    // Clients that were left open keep their addresses until the next file.
    await ((await installation.hasClients()) ? installation.time.close() : closeLatest());
  };
  around(async () => installation.time.beginTests(), end);
  // Jest runs no hook in a file whose tests are all skipped.
  if (runner.isJest) afterJestFile.add(end);
  beforeEach((test, isInHook) => installation.beginTest(test, isInHook));
}

async function closeLatest(): Promise<void> {
  const close = Reflect.get(Socket, CLOSE_LATEST) as (() => Promise<void>) | undefined;
  Reflect.deleteProperty(Socket, CLOSE_LATEST);
  await close?.();
}
