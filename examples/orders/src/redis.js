import { Redis } from 'ioredis';

/** A client that waits through an outage, gives up a silent connection, and follows a failover. */
export function connect() {
  return new Redis(process.env.REDIS_URL ?? 'redis://localhost:6379', {
    maxRetriesPerRequest: null,
    socketTimeout: 12_000,
    reconnectOnError: ({ message }) => message.includes('READONLY') && 2,
  }).on('error', logError);
}

export function logError(error) {
  console.error(`Redis: ${error.message || error.code}`);
}
