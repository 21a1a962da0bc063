import { expect, it } from 'vitest';
import { findRestUrlVariable } from '../../../src/kit/addresses/rest-services.js';

it.each([
  ['https://Cache.invalid', 'cache.invalid', 443, true],
  ['https://cache.invalid:443/pipeline', 'cache.invalid', 443, true],
  ['http://cache.invalid', 'cache.invalid', 80, true],
  ['http://[::1]:8079', 'localhost', 8079, true],
  ['https://cache.invalid', 'cache.invalid', 6379, false],
  ['https://cache.invalid', 'other.invalid', 443, false],
  ['redis://cache.invalid:6380', 'cache.invalid', 6380, false],
  ['cache.invalid', 'cache.invalid', 443, false],
  ['', 'localhost', 80, false],
])('the REST URL %j matches the address %s:%i: %s', (url, host, port, isMatch) => {
  const found = findRestUrlVariable([{}, { KV_REST_API_URL: url }], { host, port });
  expect(found).toBe(isMatch ? 'KV_REST_API_URL' : undefined);
});
