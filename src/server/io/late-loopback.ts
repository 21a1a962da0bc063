/**
 * Decides whether the loopback interface may deliver packets late, as on macOS. Only then is
 * loopback-marker.ts needed, which waits for the packets to arrive. The built package loads that file on
 * first use.
 */
import { readSwitch } from '../../base/environment.js';
import { LoopbackMarker } from './loopback-marker.js';

/** Returns the shared LoopbackMarker, which the caller has to release; null if packets arrive at once. */
export function acquireMarkerIfLate(): LoopbackMarker | null {
  const setting = process.env['REDIS_TEST_CLUSTER_LATE_LOOPBACK']?.trim() ?? '';
  return (readSwitch(setting) ?? process.platform !== 'linux') ? LoopbackMarker.acquire() : null;
}
