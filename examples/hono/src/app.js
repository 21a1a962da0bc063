import { Hono } from 'hono';
import { timeout } from 'hono/timeout';
import { redis } from './redis.js';

export const app = new Hono();

// ioredis queues commands while it is disconnected, so a request needs a time limit.
app.use(timeout(2000));
app.onError((error, c) => {
  console.warn(`${c.req.path}: ${error.message}`);
  return c.json({ message: 'Try again later.' }, 503);
});

app.put('/carts/:user/:item', async (c) => {
  const { user, item } = c.req.param();
  await redis.set(`cart:${user}`, item, 'EX', 1800);
  return c.json({ item });
});
app.get('/carts/:user', async (c) => c.json({ item: await redis.get(`cart:${c.req.param('user')}`) }));
