// @ts-nocheck: it runs in a project that has the installed package.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { afterAll, expect } from 'vitest';
import { check, LIFETIME_MS, letKeyExpire, outlive } from './entry.mjs';

const SCRIPT = `const { parentPort } = require('node:worker_threads');
parentPort.on('message', () => parentPort.postMessage(Date.now()));`;
let worker;
afterAll(() => worker?.terminate());

/** Like a pool, this keeps its worker and lets it idle between two tasks. */
async function dateOfWorker() {
  worker ??= new Worker(SCRIPT, { eval: true });
  worker.ref();
  worker.postMessage(null);
  const [dateMs] = await once(worker, 'message');
  worker.unref();
  return dateMs;
}

check('passes: a new worker rejects an expired token', async (redis) => {
  const expiresMs = Date.now() + LIFETIME_MS;
  await letKeyExpire(redis);
  expect(await dateOfWorker()).toBeGreaterThan(expiresMs);
});

check('fails: a kept worker accepts an expired token', async () => {
  const expiresMs = Date.now() + LIFETIME_MS;
  await outlive();
  expect(await dateOfWorker()).toBeLessThan(expiresMs);
});
