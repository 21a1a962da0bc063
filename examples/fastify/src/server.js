import { buildApp } from './app.js';

const app = buildApp({ logger: true, redisUrl: process.env.REDIS_URL ?? 'redis://localhost:6379' });
await app.listen({ port: Number(process.env.PORT ?? 3000) });
