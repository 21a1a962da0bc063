// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for the option strict. The test gives them a port in OTHER.
const { spawn } = require('node:child_process');
const { test } = require('node:test');
const { connect, inChild, main } = require('./support.cjs');

const other = () => connect(`redis://127.0.0.1:${process.env.OTHER}`);
const write = () =>
  other()
    .incr('writes')
    .catch(() => 'refused');

main({
  write,

  entry: () =>
    new Promise((resolve) => {
      test('writes', async () => {
        const advances = process.hrtime.bigint() - process.hrtime.bigint() < 0n;
        resolve({ writes: [await write(), await inChild('write')], advances });
      });
    }),

  async standIn() {
    const server = spawn('redis-server', ['--port', process.env.OTHER]);
    await new Promise((ready) => server.stdout.on('data', (text) => /Ready/.test(text) && ready()));
    const seen = [];
    for (const redis of [connect(), other()]) {
      for (const key of 'abcdefghijkl') await redis.set(key, 1);
      seen.push((await redis.keys('*')).join(''));
      await redis.mset(Array.from({ length: 1000 }, (_, index) => index));
      const pages = await redis.scanStream({ count: 10 }).toArray();
      seen.push(pages.some((page) => page.length > 10));
    }
    server.kill('SIGKILL');
    return seen;
  },
});
