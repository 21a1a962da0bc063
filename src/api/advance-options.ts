/** The rules of the option `suspend` that its schema cannot express. */
import { throwInvalidArgument } from '../base/arguments.js';
import type { AdvanceOptions } from './types/time.js';

/** Before a suspension, work under way ends in this time. After it, clients reconnect and do what is overdue. */
export const SUSPEND_MARGIN_MS = 60_000;

export function assertCanSuspend(call: string, { suspend, timers }: AdvanceOptions): void {
  if (suspend && timers !== undefined)
    throwInvalidArgument(
      call,
      'cannot suspend fake timers. Leave out suspend, or use virtual time in place of timers',
    );
}
