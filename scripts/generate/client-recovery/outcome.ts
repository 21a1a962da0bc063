/** Runs one drill with one client of docs/clients.md, and sums up what happened. */
import { type DrillName, drills, startCluster, startSentinel, startServer } from '../../../src/index.js';
import { type ClientSetup, connectAsPrinted, type Topology } from './clients.js';

export const DRILLS: Readonly<Record<Topology, readonly DrillName[]>> = {
  Cluster: drills.cluster,
  Server: drills.server,
  Sentinel: drills.sentinel,
};

/** It has no counts, because they depend on the seed. */
export type Outcome = 'recovers' | 'fails calls' | 'loses writes' | 'fails calls, loses writes' | 'never';

export interface Traffic {
  /** The calls increment them in turn. */
  readonly keys: readonly string[];
  readonly every: number;
  readonly within?: number;
}

/** The traffic of the manual's table. */
export const ONE_KEY: Traffic = { keys: ['visits'], every: 1000 };

interface Drillable {
  drill(
    name: DrillName,
    request: () => unknown,
    options: Omit<Traffic, 'keys'>,
  ): Promise<{ readonly failed: number; readonly lostWrites: readonly unknown[] | null }>;
}

export async function outcomeOn(
  deployment: Drillable,
  topology: Topology,
  name: DrillName,
  setup: ClientSetup,
  { keys, ...options } = ONE_KEY,
): Promise<Outcome> {
  const counter = await connectAsPrinted(deployment, topology, setup);
  let calls = 0;
  try {
    const request = () => counter.incr(keys[calls++ % keys.length] as string);
    const { failed, lostWrites } = await deployment.drill(name, request, options);
    if (lostWrites?.length) return failed > 0 ? 'fails calls, loses writes' : 'loses writes';
    return failed > 0 ? 'fails calls' : 'recovers';
  } catch (error) {
    if ((error as { code?: string }).code === 'NOT_RECOVERED') return 'never';
    throw error;
  } finally {
    await counter.close();
  }
}

export const START = {
  Cluster: (seed: number) => startCluster(3, 1, { seed }),
  Server: (seed: number) => startServer({ seed, replicas: 1 }),
  Sentinel: (seed: number) => startSentinel({ seed }),
};

/** On new built-in nodes with the default timeouts. */
export async function outcomeInVirtualTime(
  topology: Topology,
  name: DrillName,
  setup: ClientSetup,
  seed: number,
  traffic = ONE_KEY,
): Promise<Outcome> {
  const deployment = await START[topology](seed);
  try {
    return await deployment.inVirtualTime(() => outcomeOn(deployment, topology, name, setup, traffic));
  } finally {
    await deployment.stop();
  }
}
