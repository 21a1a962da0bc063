/**
 * Decides whether the loopback interface may deliver packets late, as on macOS. Only then is
 * loopback-probe.ts needed, which waits for the packets to arrive. The built package loads that file on
 * first use.
 */
import { parseBooleanText } from '../../base/environment.js';
import { LoopbackProbe } from './loopback-probe.js';

/** Returns the shared LoopbackProbe, which the caller has to release; null if packets arrive at once. */
export function acquireProbeIfLoopbackLags(): LoopbackProbe | null {
  const setting = process.env['REDIS_TEST_CLUSTER_LATE_LOOPBACK']?.trim() ?? '';
  return (parseBooleanText(setting) ?? process.platform !== 'linux') ? LoopbackProbe.acquire() : null;
}
