import { Cluster } from 'ioredis';

export const redis = new Cluster([process.env.REDIS_URL ?? 'redis://localhost:6379']);
redis.on('error', (error) => console.warn(`Redis: ${error.message}`));
