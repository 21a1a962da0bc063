/** What the rules for fast-forwards outside virtual time share. There, the nodes' clock moves and the clients' does not. */

import type { DeploymentState } from '../deployment-state.js';
import { clockOwners } from './time-control.js';

/**
 * The smallest gap between the nodes' and the clients' clocks that causes a warning. The default retries of
 * all common clients outlast a shorter one.
 */
export const NOTABLE_MS = 1000;
export const ONE_CLOCK_REMEDY =
  'To put both on one clock, create the client and run the test inside inVirtualTime(), or use the option virtualTime of the hooks and fixtures.';

export function hasSeparateClock({ backend, clockController, isStopped }: DeploymentState): boolean {
  return backend.kind === 'built-in' && !isStopped && !clockOwners.has(clockController);
}
