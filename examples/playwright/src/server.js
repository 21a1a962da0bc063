import { serve } from '@hono/node-server';
import { Hono } from 'hono';
import { html } from 'hono/html';
import { timeout } from 'hono/timeout';
import { Cluster } from 'ioredis';

const redis = new Cluster([process.env.REDIS_URL ?? 'redis://localhost:6379'], {
  slotsRefreshInterval: 5000, // without it, the client keeps waiting for a frozen master
});
redis.on('error', (error) => console.log(`Redis: ${error.message}`));

const app = new Hono();

// ioredis queues commands while it is disconnected, so a request needs a time limit.
app.use(timeout(2000));
app.onError((error, c) => {
  console.log(`${c.req.path}: ${error.message}`);
  return c.html('<p role="alert">Try again later.</p>', 503);
});

app.get('/health', async (c) => c.text(await redis.ping()));
app.get('/carts/:user', async (c) => {
  const item = await redis.get(`cart:${c.req.param('user')}`);
  return c.html(html`<!doctype html>
    <title>Cart</title>
    <p role="status">${item === null ? 'Your cart is empty.' : `Your cart has a ${item}.`}</p>
    <form method="post"><button name="item" value="book">Add a book</button></form>`);
});
app.post('/carts/:user', async (c) => {
  const { item } = await c.req.parseBody();
  await redis.set(`cart:${c.req.param('user')}`, item, 'EX', 1800);
  return c.redirect(c.req.path, 303);
});

serve({ fetch: app.fetch, port: Number(process.env.PORT ?? 3000) });
