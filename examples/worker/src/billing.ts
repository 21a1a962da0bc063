import { type Job, Queue, Worker } from 'bullmq';
import { Cluster } from 'ioredis';
import { consumeOrders, type Order } from './orders.js';

/** A job can run twice, so the receipt keeps an order from being charged again for 30 days. */
const LIBRARY = `#!lua name=billing
redis.register_function('charge', function(keys, args)
  if redis.call('SET', keys[1], args[1], 'NX', 'EX', 30 * 24 * 3600) then
    redis.call('INCRBY', keys[2], args[1])
  end
end)`;

/** By default, ioredis uses up a command's 16 attempts within two seconds, which is less than a failover takes. */
const RETRIES = {
  retryDelayOnFailover: 1500,
  retryDelayOnClusterDown: 1500,
  clusterRetryStrategy: () => 1500,
  slotsRefreshInterval: 5000, // without it, the client keeps waiting for a frozen master
};

export type Billing = Awaited<ReturnType<typeof startBilling>>;

/** Turns each order into a job that charges it, and reports the revenue every minute. */
export async function startBilling(url: string, onError: (error: unknown) => void) {
  const redis = new Cluster([url], { lazyConnect: true, ...RETRIES }).on('error', onError);
  await redis.connect();
  for (const master of redis.nodes('master')) await master.function('LOAD', 'REPLACE', LIBRARY);

  const charge = ({ id, cents }: Order) =>
    redis.fcall('charge', 2, `{ledger}:receipt:${id}`, '{ledger}:revenue', cents);
  const report = async () => redis.set('report', `${(await redis.get('{ledger}:revenue')) ?? 0} cents`);
  const work = (job: Job) => (job.name === 'report' ? report() : charge(job.data));

  const defaultJobOptions = { attempts: 10, backoff: 1000, removeOnComplete: true };
  const queue = new Queue('{jobs}', { connection: redis, defaultJobOptions }).on('error', onError);
  await queue.upsertJobScheduler('report', { pattern: '* * * * *' });
  const worker = new Worker('{jobs}', work, { connection: redis }).on('error', onError);
  await worker.waitUntilReady();
  const stopConsuming = await consumeOrders(redis, (order) => queue.add('charge', order), onError);

  return {
    /** Finishes the orders and the job that it has begun. */
    async stop() {
      await stopConsuming();
      await worker.close();
      await queue.close();
      await redis.quit();
    },
  };
}
