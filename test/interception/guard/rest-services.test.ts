import { expect, it } from 'vitest';
import { describeRestService } from '../../../src/interception/addresses/rest-services.js';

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
  const found = describeRestService([{}, { KV_REST_API_URL: url }], { host, port });
  expect(found).toBe(isMatch ? 'the address in KV_REST_API_URL' : undefined);
});

it.each([
  ['UPSTASH_REDIS_REST_URL', true],
  ['CACHE_UPSTASH_REDIS_REST_URL', true],
  ['STORAGE_KV_REST_API_URL', true],
  ['UPSTASH_VECTOR_REST_URL', false],
])('the variable %s names a REST service of Redis: %s', (name, isMatch) => {
  const found = describeRestService([{ [name]: 'https://cache.invalid' }], {
    host: 'cache.invalid',
    port: 443,
  });
  expect(found).toBe(isMatch ? `the address in ${name}` : undefined);
});

it.each([
  ['eu1-example-12345.upstash.io', true],
  ['example-12345-eu1-vector.upstash.io', false],
  ['qstash.upstash.io', false],
])('the host %s is a Redis database of Upstash without a variable: %s', (host, isMatch) => {
  expect(describeRestService([], { host, port: 443 }) !== undefined).toBe(isMatch);
});
