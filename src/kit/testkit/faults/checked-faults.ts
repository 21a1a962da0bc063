/** Tells the warning about unmatched faults that a fault needs none. It imports nothing, because the setup entry loads it. */

/** What to call when a fault is marked as checked, by fault. */
export const faultCheckListeners = new WeakMap<object, () => void>();

/** Call it when a test looks at a fault's hits, or another warning names the fault. It ignores other values. */
export function markFaultChecked(fault: unknown): void {
  faultCheckListeners.get(fault as object)?.();
}
