import { expect, it } from 'vitest';
import { captureCallSites, detached, stackOf } from '../../src/runtime/call-sites.js';

it("the runner's source maps can print the copy of an async frame", async () => {
  const capture = () => captureCallSites(capture, 10);
  const start = async () => {
    await Promise.resolve();
    return capture();
  };
  const [sites] = await Promise.all([start()]);
  expect(sites.some((site) => site.isPromiseAll())).toBe(true);
  expect(stackOf(sites.map(detached))).toBe(stackOf(sites));
});
