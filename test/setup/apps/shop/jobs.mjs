// @ts-nocheck: it runs in a project that has its dependencies.
// biome-ignore-all lint/correctness/useImportExtensions: the extension tells each runner the kind of module.
import { Queue, Worker } from 'bullmq';
import { connection, redis } from './redis.mjs';

export const mails = new Queue('mails', { connection });

async function send({ name, data, attemptsMade }) {
  if (name === 'welcome' && data.to === 'busy' && attemptsMade < 2) throw new Error('try again later');
  await redis.rpush(`outbox:${data.to}`, name);
}

async function cancelUnpaidOrders() {
  for (const id of await redis.zrangebyscore('unpaid', 0, Date.now() - 3000))
    await redis.multi().zrem('unpaid', id).set(`order:${id}`, 'cancelled').exec();
}

const worker = new Worker('mails', send, { connection });
const sweeper = setInterval(cancelUnpaidOrders, 500);

export async function stopJobs() {
  clearInterval(sweeper);
  await worker.close();
  await mails.close();
}
