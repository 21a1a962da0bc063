/** Registers the hooks behind useCluster() and useServer(). */
import type { Cluster, Server } from '../index.js';
import { standingFor } from './standing-for.js';
import { type BetweenTests, checkBetweenTests, hooksOf, prepareTest, type TestHooks } from './test-hooks.js';

interface Usage {
  readonly hooks: TestHooks | undefined;
  readonly betweenTests: BetweenTests;
  /** Shows in an error how to pass the hooks. */
  readonly example: string;
}

export function useDeployment<Handle extends Cluster | Server>(
  call: string,
  { hooks, betweenTests, example }: Usage,
  prototype: Handle,
  start: () => Promise<Handle>,
): Handle {
  checkBetweenTests(call, betweenTests);
  const { before, after, beforeEach } = hooksOf(call, example, hooks, betweenTests);
  let current: Handle | null = null;
  before(async () => {
    current = await start();
  });
  beforeEach?.(async () => {
    if (current !== null) await prepareTest(current, betweenTests);
  });
  after(async () => {
    await current?.stop();
    current = null;
  });
  return standingFor(call, prototype, () => current);
}
