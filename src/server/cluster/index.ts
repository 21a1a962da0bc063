/**
 * Exports code that only cluster nodes need. The built package loads it on first use, so other nodes start without
 * it.
 */
export {
  completeGossip,
  restartClusterTiming,
  restartHeartbeats,
  shiftClusterTime,
  skipHeartbeats,
} from './periodic/idle.js';
export { awaitsFailureReports, haveConverged } from './periodic/rest.js';
export { openSlotsText, takeOpenSlots } from './slots/open-slots-text.js';
export { createSlotMigrations } from './slots/slot-migrations.js';
export { ClusterStateMachine } from './state-machine.js';
