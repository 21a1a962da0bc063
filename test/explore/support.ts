import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { ExplorationFailure, type ExploreContext } from '../../src/index.js';

export function ioredis({ cluster, defer }: ExploreContext, options = {}) {
  const redis = new Cluster(cluster.seeds, options).on('error', () => undefined);
  defer(() => redis.disconnect());
  return redis;
}

export async function failureOf(exploration: Promise<unknown>) {
  const outcome = await exploration.catch((error) => error);
  if (outcome instanceof ExplorationFailure) return outcome;
  assert.fail(outcome instanceof Error ? outcome : `Nothing was found. ${JSON.stringify(outcome)}`);
}

export async function retrying(operation: () => Promise<unknown>) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await operation();
    } catch (error) {
      if (attempt === 8) throw error;
    }
  }
}
