// @ts-nocheck: it runs in a project that has the installed package.
import { expect } from 'vitest';
import { check, expectPresent, letKeyExpire, outlive } from './entry.mjs';

const ask = async (path, method) => (await fetch(`${process.env.MAIL_URL}/${path}`, { method })).json();

check('passes: the service has the present date', async (redis) => {
  await letKeyExpire(redis);
  await expectPresent(() => ask('date', 'GET'));
});

check('fails: no mail arrives, although one was sent', async () => {
  await ask(process.pid, 'POST');
  await outlive();
  expect(await ask(process.pid, 'GET')).toBe(false);
});
