// @ts-nocheck: it runs in a project that has the installed package.
import pg from 'pg';
import { afterAll, expect } from 'vitest';
import { check, expectPresent, LIFETIME_MS, letKeyExpire, outlive } from './entry.mjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 1 });
afterAll(() => pool.end());

check('passes: a new row has the present date', async (redis) => {
  await letKeyExpire(redis);
  await expectPresent(async () => {
    await pool.query('CREATE TEMPORARY TABLE orders (at timestamptz DEFAULT now())');
    const { rows } = await pool.query('INSERT INTO orders DEFAULT VALUES RETURNING at');
    return rows[0].at.getTime();
  });
});

check('fails: a row stays new', async () => {
  await outlive();
  const { rows } = await pool.query('INSERT INTO orders DEFAULT VALUES RETURNING at');
  const first = await pool.query('SELECT min(at) AS at FROM orders');
  expect(rows[0].at - first.rows[0].at).toBeLessThan(LIFETIME_MS);
});
