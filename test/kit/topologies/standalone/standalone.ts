/** Servers and clients that end with the test. */
import { Redis } from 'ioredis';
import { onTestFinished } from 'vitest';
import { type Server, type ServerOptions, startServer } from '../../../../src/index.js';

export async function startTestServer(options: ServerOptions = {}): Promise<Server> {
  const server = await startServer({ clock: 'manual', seed: 1, ...options });
  onTestFinished(() => server.stop());
  return server;
}

/** Returns a client that never reconnects. */
export function clientOf({ host, port }: { host: string; port: number }, options = {}): Redis {
  const redis = new Redis({ host, port, retryStrategy: () => null, ...options });
  redis.on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}
