// @ts-nocheck: it runs in a project that has its dependencies.
// An application that starts everything at import: clients, a worker, an interval and a server.
import { Redis } from 'ioredis';

export const connection = { host: 'localhost', port: Number(process.env.SHOP_PORT ?? 6379) };
export const redis = new Redis(connection).on('error', () => undefined);
