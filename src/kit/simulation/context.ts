/** The state that the clients, faults and repairs of one simulation run share. */
import type { Random } from '../../server/time/random.js';
import type { RoutingClient } from './clients/routing-client.js';
import type { MonitoredCluster } from './invariants/invariant.js';
import type { InvariantMonitor } from './invariants/monitor.js';

export interface SimulationContext extends MonitoredCluster {
  readonly random: Random;
  readonly monitor: InvariantMonitor;
  readonly router: RoutingClient;
  /** Adds a line to the actions that a failure prints. */
  note(text: string): void;
}
