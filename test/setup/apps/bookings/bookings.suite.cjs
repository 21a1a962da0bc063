// @ts-nocheck: it runs in a project that has its dependencies.
// biome-ignore-all lint/correctness/useImportExtensions: the extension tells each runner the kind of module.
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { Bookings } = require('./bookings.cjs');

const runner = 'it' in globalThis ? globalThis : require('node:test');
const { describe, it, beforeAll = runner.before, afterAll = runner.after } = runner;
const MINUTE_MS = 60_000;

describe('bookings', () => {
  let bookings;
  beforeAll(() => {
    bookings = new Bookings();
    return bookings.start();
  });
  afterAll(() => bookings.stop());

  it('holds a seat for ten minutes', async () => {
    assert.equal(await bookings.hold('1A', 'ada'), true);
    await sleep(9 * MINUTE_MS);
    assert.equal(await bookings.hold('1A', 'bob'), false);
    await sleep(2 * MINUTE_MS);
    assert.equal(await bookings.book('1A', 'ada'), false);
  });

  it('records the time of a booking, without a timeout of the slow query', async () => {
    const heldAt = Date.now();
    await bookings.hold('2A', 'bob');
    await sleep(5 * MINUTE_MS);
    assert.equal(await bookings.book('2A', 'bob'), true);
    assert.equal(Math.round(((await bookings.bookedAt('2A')) - heldAt) / MINUTE_MS), 5);
  });

  it('reports the count of the last minute from a child process', async () => {
    await sleep(1.5 * MINUTE_MS);
    assert.equal(await bookings.report(), '1 booked');
  });
});
