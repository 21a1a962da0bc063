/**
 * A helper's wrapper around a handle or a node must not be taken for a copy that a diff has made, so its getters stay
 * live.
 */
import { expect, it } from 'vitest';
import { handleProxy } from '../../../src/hooks/handle-proxy.js';
import { Cluster } from '../../../src/index.js';
import { startWithManualClock } from './testkit.js';

const WRAPPERS: Record<string, <T extends object>(wrapped: T) => T> = {
  'Object.create()': (wrapped) => Object.create(wrapped),
  'a plain Proxy': (wrapped) => new Proxy(wrapped, {}),
  'a Proxy that binds methods': (wrapped) =>
    new Proxy(wrapped, {
      get(target, name, receiver) {
        const value = Reflect.get(target, name, receiver);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    }),
  'a copy of all descriptors': (wrapped) =>
    Object.create(Object.getPrototypeOf(wrapped), Object.getOwnPropertyDescriptors(wrapped)),
};

it.each(Object.entries(WRAPPERS))(
  'the getters of a handle that is wrapped in %s show the state after a failover',
  async (_, wrap) => {
    const cluster = await startWithManualClock();
    const old = cluster.nodeForSlot(0);
    const [handle, node] = [wrap(cluster), wrap(old)];
    expect(handle.masters[0]).toBe(old);
    expect(node.role).toBe('master');
    const { promoted } = await cluster.failover(old);
    for (const { masters } of [handle, cluster]) expect(masters).toContain(promoted);
    expect([node.role, old.role]).toEqual(['replica', 'replica']);
    expect(node.master).toBe(promoted);
  },
);

it('the handle that a hook returns still shows the current state after Object.freeze()', async () => {
  const cluster = await startWithManualClock();
  const handle = Object.freeze(handleProxy('useCluster()', Cluster.prototype, () => cluster));
  expect(Reflect.ownKeys(handle).map((name) => typeof Reflect.get(handle, name))).toEqual(['function']);
  const { promoted } = await cluster.failover(cluster.nodeForSlot(0));
  expect(handle.masters).toContain(promoted);
});
