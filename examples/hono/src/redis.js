import { Cluster } from 'ioredis';

export const redis = new Cluster([process.env.REDIS_URL ?? 'redis://localhost:6379'], {
  slotsRefreshInterval: 5000, // without it, the client keeps waiting for a frozen master
  redisOptions: { socketTimeout: 15_000 }, // or on a silent connection
});
redis.on('error', (error) => console.warn(`Redis: ${error.message}`));
