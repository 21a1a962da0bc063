import type { ClusterLogEntry } from '../../../api/types/events.js';

/** Whether the event says that a node has stopped or paused, or a fault has begun. */
export function beginsOutage({ event }: ClusterLogEntry): boolean {
  const step = event.kind === 'fault' || event.kind === 'process' ? event.step : event.kind;
  return step === 'stopped' || step === 'paused' || step === 'begins';
}
