/** What real servers cannot do, and what to do instead. */
import { RedisTestClusterError } from '../../base/error.js';
import { OURS } from './engine.js';

/** @returns the refusal of what only nodes of our own can do. @param instead what to do there. */
export function unsupported(call: string, instead: string): RedisTestClusterError {
  return new RedisTestClusterError(
    'UNSUPPORTED',
    `${call}: a real server cannot do that; ${instead}. Skip the test with test.skipIf(!cluster.hasVirtualTime), or start it with engine: '${OURS}'`,
  );
}

const OF_SERVERS: Readonly<Record<string, string>> = {
  'lostWrites()': 'read the keys back',
  'next()': 'wait for what is to happen by waitFor()',
  'jumpClock()': 'it has the clock of its machine, and cluster.advance() lets its keys get older',
  'pause()': 'pause single nodes with node.pause()',
  'disputeSlot() with epochs': 'leave them out: the claims have the epochs that they have',
};

/** What needs a hand on the bus and on replication. */
const BETWEEN_NODES = new Set([
  'partition()',
  'isolate()',
  'blackhole()',
  'delayMessages()',
  'dropMessages()',
  'holdMessages()',
  'inFlight()',
  'lag()',
  'pauseReplication()',
  'staleView()',
  'disputeSlot()',
]);

/** @returns what to do instead of a call that needs servers whose bus goes through this process; null: it needs none. */
export function withoutBus(call: string): string | null {
  return BETWEEN_NODES.has(call)
    ? 'its servers reach each other without this process; inject() and refuseConnections() strike its clients'
    : null;
}

/** @param hasBus what the servers tell each other goes through this process. @throws RedisTestClusterError UNSUPPORTED */
export function assertPossible(call: string, hasBus: boolean): void {
  const instead = OF_SERVERS[call] ?? (hasBus ? null : withoutBus(call));
  if (instead !== null) throw unsupported(call, instead);
}
