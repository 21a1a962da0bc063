/** The rule between the options of advance() that their schemas cannot express. */
import { invalid } from '../base/arguments.js';
import type { AdvanceOptions } from './types/time.js';

export function assertCanSuspend(call: string, { suspend, timers }: AdvanceOptions): void {
  if (suspend && timers !== undefined)
    invalid(call, 'cannot suspend fake timers. Leave out suspend, or use virtual time in place of timers');
}
