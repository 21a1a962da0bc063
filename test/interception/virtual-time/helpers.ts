import { once } from 'node:events';
import type { AddressInfo, Server as Listener } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { onTestFinished } from 'vitest';
import { type Cluster, type Server, startCluster, startServer } from '../../../src/index.js';

export const sleep: typeof setTimeout = setTimeout;

export async function server(options: Parameters<typeof startServer>[0] = {}): Promise<Server> {
  const started = await startServer({ seed: 1, ...options });
  onTestFinished(() => started.stop());
  return started;
}

export async function cluster(options: Parameters<typeof startCluster>[0] & object = {}): Promise<Cluster> {
  const started = await startCluster({ seed: 1, ...options });
  onTestFinished(() => started.stop());
  return started;
}

/** An ioredis client that is closed after the test. */
export function client(
  { host, port }: { readonly host: string; readonly port: number },
  options = {},
): Redis {
  const redis = new Redis(port, host, options).on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}

/** The milliseconds of `Date.now()` that `work` takes. */
export async function measureMs(work: () => unknown): Promise<number> {
  const startMs = Date.now();
  await work();
  return Date.now() - startMs;
}

/** With these options, real work never exceeds maxHold, however busy the machine is. */
export const LONG_MAX_HOLD = { maxHold: '1m' } as const;

/** Fails if a timeout beats the work. */
export function beforeTimeout(work: PromiseLike<unknown>, timeoutMs = 1): Promise<unknown> {
  return Promise.race([work, sleep(timeoutMs).then(() => Promise.reject(new Error('false timeout')))]);
}

/** Starts listening. @returns the port. */
export async function listenOnFreePort(listener: Listener): Promise<number> {
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  return (listener.address() as AddressInfo).port;
}

export async function retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await attempt();
    } catch {
      await sleep(500);
    }
  }
}
