/** Loads the package redlock, whose type declarations modern module resolution cannot find. */
import type { Cluster as IoRedis } from 'ioredis';

interface Lock {
  extend(durationMs: number): Promise<Lock>;
  release(): Promise<unknown>;
}

interface Redlock {
  acquire(keys: readonly string[], durationMs: number): Promise<Lock>;
}

type RedlockClass = new (clients: readonly unknown[], settings: object) => Redlock;

/** Creates a Redlock on one cluster, without retries. */
export async function openRedlock(redis: IoRedis): Promise<Redlock> {
  // @ts-expect-error The package's exports do not name its declarations.
  const { default: Implementation } = (await import('redlock')) as { default: RedlockClass };
  return new Implementation([redis], { retryCount: 0 });
}
