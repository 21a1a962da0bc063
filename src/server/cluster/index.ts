/**
 * Exports code that only cluster nodes need. The built package loads it on first use, so other nodes start without
 * it.
 */

export { awaitsFailureReports, haveConverged } from './periodic/convergence.js';
export {
  applySkippedGossip,
  restartBusHeartbeats,
  restartClusterTiming,
  shiftClusterTime,
  skipBusHeartbeats,
} from './periodic/idle.js';
export { applyOpenSlots, encodeOpenSlots } from './slots/open-slots-text.js';
export { createSlotMigrations } from './slots/slot-migrations.js';
export { ClusterStateMachine } from './state-machine.js';
