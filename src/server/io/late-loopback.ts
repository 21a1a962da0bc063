/** Decides whether waits need a LoopbackMarker. Where they do not, as on Linux, its code is never loaded. */
import { readSwitch } from '../../base/environment.js';
import { LoopbackMarker } from './loopback-marker.js';

/** Returns the shared marker, which the caller has to release, or null if the loopback delivers at once. */
export function acquireMarkerIfLate(): LoopbackMarker | null {
  const setting = process.env['REDIS_TEST_CLUSTER_LATE_LOOPBACK']?.trim() ?? '';
  return (readSwitch(setting) ?? process.platform !== 'linux') ? LoopbackMarker.acquire() : null;
}
