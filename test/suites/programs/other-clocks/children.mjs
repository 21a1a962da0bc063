// @ts-nocheck: it runs in a project that has the installed package.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { check, LIFETIME_MS, letKeyExpire, outlive } from './entry.mjs';

const output = async (file, ...args) => Number((await promisify(execFile)(file, args)).stdout);
const dateOfNode = () => output(process.execPath, '-p', 'String(Date.now())');

check('passes: Node.js rejects an expired token', async (redis) => {
  const expiresMs = Date.now() + LIFETIME_MS;
  await letKeyExpire(redis);
  expect(await dateOfNode()).toBeGreaterThan(expiresMs);
});

check('fails: another program accepts an expired token', async () => {
  const expiresS = Math.floor((Date.now() + LIFETIME_MS) / 1000);
  await outlive();
  expect(await output('date', '+%s')).toBeLessThan(expiresS);
});
