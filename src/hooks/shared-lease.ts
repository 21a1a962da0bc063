/**
 * A process's lease on a shared cluster. Test files that run in one process (Mocha, node --test without isolation) all begin
 * before the first test, so they share one lease. Their tests run one after the other anyway.
 */

import type { HandoverMode, LeaseKind } from '../api/protocol.js';
import {
  ADDRESS_VARIABLE,
  type RemoteCluster,
  type RemoteSentinelGroup,
  type RemoteServer,
} from '../index.js';
import { endPendingCalls } from '../runners/running-test.js';

export type SharedDeployment = RemoteCluster | RemoteServer | RemoteSentinelGroup;
export type Connect<Handle extends SharedDeployment> = (address: string | undefined) => Promise<Handle>;

interface Lease {
  readonly cluster: Promise<SharedDeployment>;
  /** The number of running test files that share this lease. */
  users: number;
}

/**
 * The key of the map of leases on globalThis. The map is global, so that both builds of this library share
 * it.
 */
const LEASES_KEY = Symbol.for('redis-test-cluster.turns');
const shared = globalThis as { [LEASES_KEY]?: Map<string, Lease> };

/** Resolves when this process has the lease. `end` gives up this file's share of it. */
export async function takeLease<Handle extends SharedDeployment>(
  connect: Connect<Handle>,
  given: string | undefined,
  kind: LeaseKind,
  handover: HandoverMode,
): Promise<{ readonly cluster: Handle; end(): Promise<void> }> {
  shared[LEASES_KEY] ??= new Map();
  const leases = shared[LEASES_KEY];
  const name = `${kind} ${given ?? process.env[ADDRESS_VARIABLE] ?? ''}`;
  const lease = leases.get(name) ?? { cluster: begin(connect(given), kind, handover), users: 0 };
  leases.set(name, lease);
  lease.users++;
  const end = async (): Promise<void> => {
    if (--lease.users > 0) return;
    leases.delete(name);
    const cluster = await lease.cluster;
    await endPendingCalls(cluster);
    await cluster.close();
  };
  try {
    return { cluster: (await lease.cluster) as Handle, end };
  } catch (error) {
    leases.delete(name);
    throw error;
  }
}

async function begin(
  connecting: Promise<SharedDeployment>,
  kind: LeaseKind,
  handover: HandoverMode,
): Promise<SharedDeployment> {
  const cluster = await connecting;
  try {
    await cluster.acquire(kind, handover);
  } catch (error) {
    await cluster.close();
    throw error;
  }
  return cluster;
}
