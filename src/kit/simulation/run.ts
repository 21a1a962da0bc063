/** The state that the clients, faults and repairs of one simulation run share. */
import type { Random } from '../../server/time/random.js';
import type { RoutingClient } from './clients/routing-client.js';
import type { Watched } from './invariants/invariant.js';
import type { Monitor } from './invariants/monitor.js';

export interface Run extends Watched {
  readonly random: Random;
  readonly monitor: Monitor;
  readonly router: RoutingClient;
  /** Adds a line to the actions that a failure prints. */
  note(text: string): void;
}
