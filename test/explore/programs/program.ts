/** The form of a small program with one known bug. The programs are model-written, and their causes and remedies model-labelled. */
import { Redis, type RedisOptions } from 'ioredis';
import type { ExploreServerContext, FindingCause } from '../../../src/index.js';

export interface BuggyProgram {
  readonly name: string;
  readonly cause: FindingCause;
  /** The advice that the corrected version follows. */
  readonly remedy: RegExp;
  run(context: ExploreServerContext, isCorrected: boolean): Promise<void>;
}

/** A client that survives every fault of the network, so that only the program's own bug is left. */
export async function connect({ server, defer }: ExploreServerContext, options: RedisOptions = {}) {
  const patient = { socketTimeout: 15_000, maxRetriesPerRequest: null, retryStrategy: () => 2000 };
  const redis = new Redis(server.port, server.host, { ...patient, ...options } as never);
  defer(() => redis.disconnect());
  await redis.on('error', () => undefined).ping();
  return redis;
}
