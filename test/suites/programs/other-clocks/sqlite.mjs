// @ts-nocheck: it runs in a project that has the installed package.
import { expect } from 'vitest';
import { check, expectPresent, LIFETIME_MS, letKeyExpire, outlive } from './entry.mjs';

const database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(':memory:');
const now = () => database.prepare("SELECT unixepoch('subsec') * 1000 AS ms").get().ms;

check('passes: SQLite has the present date', async (redis) => {
  await letKeyExpire(redis);
  await expectPresent(now);
});

check('fails: a row stays new', async () => {
  const createdMs = now();
  await outlive();
  expect(now() - createdMs).toBeLessThan(LIFETIME_MS);
});
