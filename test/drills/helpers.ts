import { Cluster } from 'ioredis';
import { onTestFinished } from 'vitest';
import { type Deployment, startSentinel, type TestCluster } from '../../src/index.js';

export const RETRIES = { maxRedirections: 60, retryDelayOnFailover: 1000, retryDelayOnClusterDown: 1000 };
export const RECOVERING = { ...RETRIES, slotsRefreshInterval: 5000 };
/** The options with which the client of a server recovers. */
export const PATIENT = {
  socketTimeout: 15_000,
  maxRetriesPerRequest: null,
  reconnectOnError: ({ message }: Error) => message.includes('READONLY') && 2,
};

export function clusterClient({ seeds }: TestCluster, options = {}) {
  const redis = new Cluster(seeds, options).on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}

export async function group(options = {}) {
  const started = await startSentinel({ seed: 1, ...options });
  onTestFinished(() => started.stop());
  return started;
}

/** Like inVirtualTime(), but an expected failure prints no hint on how to repeat it. */
export async function withoutHint<Result>(handle: Deployment, action: () => Result) {
  const [outcome] = await handle.inVirtualTime(() => Promise.allSettled([action()]));
  if (outcome.status === 'rejected') throw outcome.reason;
  return outcome.value;
}
