/** Connects a fault to the check for unmatched faults. */
import type { MatchRecord } from '../../../api/protocol.js';

/** By fault, the function that from then on notes in a record whether a command matches. */
export const matchRecorders = new WeakMap<object, (record: MatchRecord) => void>();

/** What to call when a fault is marked as checked, by fault. */
export const faultCheckListeners = new WeakMap<object, () => void>();

/** Call it when a test looks at a fault's hits. */
export function markFaultChecked(fault: object): void {
  faultCheckListeners.get(fault)?.();
}
