import { expect, it, vi } from 'vitest';
import { warn } from '../../src/runtime/warning.js';

it('a warning reaches a spy on process.emitWarning while console.error is a stub', () => {
  using _ = vi.spyOn(console, 'error').mockReturnValue();
  using spy = vi.spyOn(process, 'emitWarning').mockReturnValue();
  warn('The test is slow.');
  expect(spy.mock.calls).toEqual([['The test is slow.', 'RedisTestClusterWarning']]);
});
