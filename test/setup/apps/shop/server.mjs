// @ts-nocheck: it runs in a project that has its dependencies.
// biome-ignore-all lint/correctness/useImportExtensions: the extension tells each runner the kind of module.
import { randomUUID, scrypt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { mails, stopJobs } from './jobs.mjs';
import { redis } from './redis.mjs';

const hash = async (password) => (await promisify(scrypt)(password, 'salt', 16, { N: 1024 })).toString('hex');

const routes = {
  async signUp({ user, password }) {
    await redis.set(`user:${user}`, await hash(password));
    await mails.add('welcome', { to: user }, { attempts: 3, backoff: { type: 'exponential', delay: 1000 } });
    await mails.add('tips', { to: user }, { delay: 5000 });
    return 'created';
  },
  async logIn({ user, password }) {
    if (Number(await redis.get(`failures:${user}`)) >= 3) return 'locked';
    if ((await hash(password)) !== (await redis.get(`user:${user}`))) {
      await redis.multi().incr(`failures:${user}`).expire(`failures:${user}`, 3).exec();
      return 'denied';
    }
    const token = randomUUID();
    await redis.set(`session:${token}`, user, 'EX', 3);
    return token;
  },
  whoAmI: async ({ token }) => (await redis.getex(`session:${token}`, 'EX', 3)) ?? 'nobody',
  async order() {
    const id = await redis.incr('orders');
    await redis.multi().set(`order:${id}`, 'unpaid').zadd('unpaid', Date.now(), id).exec();
    return String(id);
  },
  state: ({ id }) => redis.get(`order:${id}`),
};

const server = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://shop');
  response.end(await routes[pathname.slice(1)](Object.fromEntries(searchParams)));
});
await once(server.listen(0, '127.0.0.1'), 'listening');

export const origin = `http://127.0.0.1:${server.address().port}`;

export async function shutDown() {
  server.close().closeAllConnections();
  await stopJobs();
  await redis.quit();
}
