// @ts-nocheck: it runs in a project that has its dependencies.
// biome-ignore-all lint/correctness/useImportExtensions: the extension tells each runner the kind of module.
import assert from 'node:assert/strict';
import { redis } from './redis.mjs';
import { origin, shutDown } from './server.mjs';

const runner = 'it' in globalThis ? globalThis : await import('node:test');
const { describe, it, beforeAll = runner.before, afterAll = runner.after } = runner;

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const call = async (route, values) =>
  (await fetch(`${origin}/${route}?${new URLSearchParams(values)}`)).text();
const outbox = (user) => redis.lrange(`outbox:${user}`, 0, -1).then((names) => names.join());
const ada = { user: 'ada', password: 'right' };

describe('the shop', () => {
  beforeAll(() => call('signUp', ada));
  afterAll(shutDown);

  it('keeps a session while it is used', async () => {
    const token = await call('logIn', ada);
    for (const _ of [1, 2]) {
      await sleep(2000);
      assert.equal(await call('whoAmI', { token }), 'ada');
    }
    await sleep(3500);
    assert.equal(await call('whoAmI', { token }), 'nobody');
  });

  it('locks an account for three seconds after three wrong passwords', async () => {
    for (const _ of [1, 2, 3]) assert.equal(await call('logIn', { ...ada, password: 'wrong' }), 'denied');
    await sleep(2000);
    assert.equal(await call('logIn', ada), 'locked');
    await sleep(1500);
    assert.match(await call('logIn', ada), /^[\da-f-]{36}$/);
  });

  it('retries the welcome mail, and sends the tips later', async () => {
    await call('signUp', { user: 'busy', password: 'right' });
    await sleep(2000);
    assert.equal(await outbox('busy'), '');
    await sleep(2000);
    assert.equal(await outbox('busy'), 'welcome');
    await sleep(2000);
    assert.equal(await outbox('busy'), 'welcome,tips');
  });

  it('cancels an unpaid order', async () => {
    const id = await call('order');
    await sleep(2000);
    assert.equal(await call('state', { id }), 'unpaid');
    await sleep(2500);
    assert.equal(await call('state', { id }), 'cancelled');
  });
});
