import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { LONG_MAX_HOLD, listenOnFreePort, measureMs, server } from './helpers.js';

/** @returns the virtual time that `action` takes. */
async function timeOf(action: (get: () => Promise<unknown>) => Promise<unknown>, options = {}) {
  return await (await server()).inVirtualTime(
    async () => {
      const port = await listenOnFreePort(createServer((_, response) => response.end('ok')));
      const get = async () => (await fetch(`http://127.0.0.1:${port}`)).text();
      return await measureMs(() => action(get));
    },
    { ...LONG_MAX_HOLD, ...options },
  );
}

const inTurn = (count: number) => async (get: () => Promise<unknown>) => {
  for (let sent = 0; sent < count; sent++) await get();
};

describe("a request to a server of the test's own process", () => {
  it('takes a round trip, whose fractions of a millisecond add up', async () => {
    expect(await timeOf(inTurn(50))).toBe(10);
  });

  it.for([0, 7])('takes the time of the option roundTrip: %i', async (roundTrip) => {
    expect(await timeOf(inTurn(3), { roundTrip })).toBe(3 * roundTrip);
  });

  it('shares its round trip with the requests that are sent together', async () => {
    const together = (get: () => Promise<unknown>) => Promise.all(Array.from({ length: 20 }, get));
    expect(await timeOf(together, { roundTrip: 10 })).toBeLessThan(100);
  });
});
