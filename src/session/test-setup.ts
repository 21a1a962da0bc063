/**
 * Connects the vitest fixtures to virtual time. The vitest entry points are built separately, and load the
 * code for virtual time through this file on first use.
 */
import type { Deployment, VirtualTimeOptions } from '../index.js';
import type { FixtureClock, SetUpFunction } from '../kit/virtual-time/runners/fixture-time.js';
import { followEarlyDatabases } from '../kit/virtual-time/sockets/early-databases.js';
import type { RunningTest } from '../runners/running-test.js';
import { ensureTeardown } from '../runners/vitest-suites.js';

/** The function that stops following database connections, for each vitest file. */
const watches = new Map<object, () => void>();
const times = new WeakMap<Deployment, FixtureClock>();

/**
 * Prepares virtual time for a deployment that a fixture has just started.
 * @param options the fixture's option `virtualTime`.
 */
export async function withFixtureTime<Handle extends Deployment>(
  handle: Handle,
  options: boolean | VirtualTimeOptions,
): Promise<Handle> {
  // Real servers pass here, because inVirtualTime() later throws an error that explains why they cannot be
  // used.
  if (options === false || !handle.hasVirtualTime) return handle;
  const { FixtureClock } = await import('../kit/virtual-time/runners/fixture-time.js');
  times.set(handle, new FixtureClock(handle.kit, options === true ? {} : options));
  return handle;
}

/** Follows database connections from now until the end of a vitest file, whose `beforeAll` hooks precede the fixture's start. */
export function watchDatabasesOf(file: object): void {
  if (watches.has(file)) return;
  // Earlier files' watches end here, because vitest reports no end for a file that is skipped or fails to
  // load.
  endWatches();
  watches.set(file, followEarlyDatabases());
  ensureTeardown(file, async () => endWatches());
}

function endWatches(): void {
  for (const end of watches.values()) end();
  watches.clear();
}

/**
 * Runs `work`, such as a reset, between two tests. If the fixture's hooks run in virtual time, so does
 * `work`, because it may wait for their clients to reconnect.
 */
export function betweenFixtureTests<Result>(
  handle: Deployment,
  work: () => Promise<Result>,
): Promise<Result> {
  return times.get(handle)?.betweenTests(work) ?? work();
}

/** Tells the fixture's virtual time that a test begins. Call it right after the reset. */
export function beginFixtureTest(handle: Deployment, test: RunningTest): void {
  const time = times.get(handle);
  time?.beginTest(test);
  test.onEnd(() => time?.endTest());
}

/**
 * Runs a hook or a fixture, so that the clients and timers it creates join the deployment's next
 * inVirtualTime() call.
 */
export async function setUpForVirtualTime(handle: Deployment, setUp: SetUpFunction): Promise<unknown> {
  return await (times.get(handle)?.setUp(setUp) ?? setUp(async () => undefined));
}

export function runFixtureTest(
  handle: Deployment,
  test: () => unknown,
  options: VirtualTimeOptions,
): Promise<unknown> {
  const call = (): Promise<unknown> => handle.inVirtualTime(test, options);
  return times.get(handle)?.test(call) ?? call();
}
