/** Tells the check for unmatched faults that a fault needs no match. */

/** What to call when a fault is marked as checked, by fault. */
export const faultCheckListeners = new WeakMap<object, () => void>();

/** Call it when a test looks at a fault's hits. */
export function markFaultChecked(fault: object): void {
  faultCheckListeners.get(fault)?.();
}
