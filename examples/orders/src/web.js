import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Queue } from 'bullmq';
import { connect, logError } from './redis.js';

const redis = connect();
const queue = new Queue('orders', { connection: redis }).on('error', logError);

createServer(async (request, response) => {
  if (request.method !== 'POST' || request.url !== '/orders') return response.writeHead(404).end();
  try {
    const { item } = await json(request);
    const number = await redis.incr('last-order');
    await queue.add('ship', { number, item }, { removeOnComplete: true });
    response.writeHead(202).end(JSON.stringify({ number }));
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}).listen(process.env.PORT ?? 3000);
