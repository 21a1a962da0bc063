import { expect, it } from 'vitest';
import { captureCallSites, copyCallSite, stackOf } from '../../src/runtime/call-sites.js';

it("a copy of an async stack frame prints like the original under the runner's source maps", async () => {
  const capture = () => captureCallSites(capture, 10);
  const start = async () => {
    await Promise.resolve();
    return capture();
  };
  const [sites] = await Promise.all([start()]);
  expect(sites.some((site) => site.isPromiseAll())).toBe(true);
  expect(stackOf(sites.map(copyCallSite))).toBe(stackOf(sites));
});

it('captures no frames, instead of text, while another stack is being formatted', () => {
  const { prepareStackTrace } = Error;
  const capture = () => captureCallSites(capture, 5);
  Error.prepareStackTrace = capture;
  const { stack } = new Error('formatted');
  Error.prepareStackTrace = prepareStackTrace;
  expect(stack).toEqual([]);
});
