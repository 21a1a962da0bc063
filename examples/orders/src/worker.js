import { Worker } from 'bullmq';
import { connect, logError } from './redis.js';

const redis = connect();

async function ship({ data: { number, item } }) {
  await redis.set(`shipped:${number}`, item, 'EX', 3600);
}

new Worker('orders', ship, { connection: redis }).on('error', logError);
