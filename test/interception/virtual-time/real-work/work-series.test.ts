import { stat } from 'node:fs/promises';
import { createServer, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { client, LONG_MAX_HOLD, listenOnFreePort, server } from '../helpers.js';

const REQUESTS = {
  'fetch()': async (url: string) => (await fetch(url)).text(),
  'a new connection each': (url: string) =>
    new Promise<string>((resolve) => get(url, { agent: false }, (response) => resolve(text(response)))),
};

describe.for([0, 1])('a command that is not awaited, with a round trip of %d', (roundTrip) => {
  it.for(Object.entries(REQUESTS))('takes effect during a series of HTTP requests: %s', async ([, ask]) => {
    const redis = await server();
    await redis.inVirtualTime(
      async () => {
        let price = 'old';
        const app = client(redis);
        const subscriber = client(redis).on('message', (_channel, message) => {
          price = message;
        });
        await Promise.all([subscriber.subscribe('prices'), app.ping()]);
        const port = await listenOnFreePort(
          createServer(({ url }, response) => {
            if (url === '/update') void app.publish('prices', 'new');
            response.end(price);
          }),
        );
        const seen: string[] = [];
        for (const path of ['update', 'read', 'read'])
          seen.push(await ask(`http://127.0.0.1:${port}/${path}`));
        expect(seen).toEqual(['old', 'new', 'new']);
      },
      { ...LONG_MAX_HOLD, roundTrip },
    );
  });

  it('gets its reply at the same step of a series of file operations in every run', async () => {
    const redis = await server();
    await redis.inVirtualTime(
      async () => {
        const app = client(redis);
        const counts = new Set<number>();
        for (let run = 0; run < 10; run++) {
          await app.ping();
          const replies: unknown[] = [];
          void app.incr('visits').then((reply) => replies.push(reply));
          let count = 0;
          for (; replies.length === 0 && count < 50; count++) await stat('.');
          counts.add(count);
        }
        expect([...counts]).toEqual([11]);
      },
      { ...LONG_MAX_HOLD, roundTrip },
    );
  });
});
