// @ts-nocheck: it runs in a project that has the installed package.
import { mkdir, rm, stat } from 'node:fs/promises';
import { expect } from 'vitest';
import { check, LIFETIME_MS, letKeyExpire, outlive } from './entry.mjs';

async function lock(name) {
  const held = await stat(name).catch(() => null);
  if (held !== null && Date.now() - held.mtimeMs < LIFETIME_MS) return false;
  await rm(name, { recursive: true, force: true });
  await mkdir(name);
  return true;
}

check('passes: a stale lock is taken over only once', async (redis) => {
  await lock('export.lock');
  await letKeyExpire(redis);
  expect([await lock('export.lock'), await lock('export.lock')]).toEqual([true, false]);
});

check('fails: a lock is held for ever', async () => {
  await lock('import.lock');
  await outlive();
  expect(await lock('import.lock')).toBe(false);
});
