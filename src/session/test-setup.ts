/** Lets the entries for vitest, which are built apart, load this part of virtual time on first use. */
import type { Deployment } from '../index.js';

/** Runs a hook or a fixture in real time, so that the next inVirtualTime() of the handle takes over its clients and timers. */
export async function setUpForVirtualTime(handle: Deployment, setUp: () => unknown): Promise<unknown> {
  // inVirtualTime() explains why real servers cannot be used.
  if (!handle.hasVirtualTime) return await setUp();
  const { beforeVirtualTime } = await import('../kit/virtual-time/scope.js');
  return await beforeVirtualTime(handle.parts, setUp);
}
