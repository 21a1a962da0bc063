/** Lets the entries for vitest, which are built apart, load this part of virtual time on first use. */
import type { Deployment, VirtualTimeOptions } from '../index.js';
import type { FixtureTime, SetUp } from '../kit/virtual-time/fixture-time.js';
import type { RunningTest } from '../runners/running-test.js';

const times = new WeakMap<Deployment, FixtureTime>();

/** @param handle has just been started for a fixture. @param options its option `virtualTime`. */
export async function withFixtureTime<Handle extends Deployment>(
  handle: Handle,
  options: boolean | VirtualTimeOptions,
): Promise<Handle> {
  // inVirtualTime() explains why real servers cannot be used.
  if (options === false || !handle.hasVirtualTime) return handle;
  const { FixtureTime } = await import('../kit/virtual-time/fixture-time.js');
  times.set(handle, new FixtureTime(handle.parts, options === true ? {} : options));
  return handle;
}

/** Runs a reset or another step of ours that waits for the kept clients of a fixture. */
export function betweenFixtureTests<Result>(
  handle: Deployment,
  work: () => Promise<Result>,
): Promise<Result> {
  return times.get(handle)?.betweenTests(work) ?? work();
}

/** Call it right after the reset. */
export function beginFixtureTest(handle: Deployment, test: RunningTest): void {
  const time = times.get(handle);
  time?.beginTest(test.name);
  test.onEnd(() => time?.endTest());
}

/** Runs a hook or a fixture, so that the next inVirtualTime() of the handle takes over its clients and timers. */
export async function setUpForVirtualTime(handle: Deployment, setUp: SetUp): Promise<unknown> {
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
